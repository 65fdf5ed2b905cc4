//! The command line through the real binary: what it prints where, which code it ends with, which files it writes.

mod advice;
mod agreement;
mod answers;
mod bad_input;
mod caveats;
mod commands;
mod corpus;
mod courses;
mod crashes;
mod every_command;
mod explore;
mod exports;
mod history;
mod hunt;
#[cfg(target_os = "linux")]
mod interruption;
mod kept_work;
mod list;
mod long_runs;
mod manual;
mod mistakes;
mod overwrite;
mod page;
mod paired;
mod plot;
mod real_histories;
mod recordings;
mod results;
mod shrink;
mod side_by_side;
#[cfg(unix)]
mod slurm;
mod stdin;
mod streams;
mod studies;
mod suggestions;
mod suite;
mod sweep;
mod sweep_folders;
mod sweep_revisions;
mod sweep_says;
mod tolerate;
mod trace;
mod untested_goals;
mod weaknesses;
mod why;
