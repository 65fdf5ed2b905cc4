#!/usr/bin/env bash
# Stores files with the binary of a release: make.sh PARTITA FOLDER COMMANDS...
#
#   make.sh partita-5a99935 stored commands.txt
#   make.sh partita-2db0a8a stored-2db0a8a commands.txt commands-2db0a8a.txt
#   make.sh partita-a3aadc6a stored-a3aadc6a commands.txt commands-2db0a8a.txt commands-a3aadc6a.txt
#   make.sh partita-cc420d80 stored-cc420d80 commands.txt commands-2db0a8a.txt commands-a3aadc6a.txt commands-cc420d80.txt
#   make.sh partita-9940b998 stored-9940b998 commands-9940b998.txt
#   make.sh partita-2f9b3a3a stored-2f9b3a3a commands-2f9b3a3a.txt
#   make.sh partita-375d3784 stored-375d3784 commands-375d3784.txt
#   make.sh partita-2135aeab stored-2135aeab commands-2135aeab.txt
#   make.sh partita-a1b3284a stored-a1b3284a commands-a1b3284a.txt
#
# FOLDER/regressions is not made here: the property tests of the release wrote it.
set -euo pipefail
partita=$(realpath "$1")
cd "$(dirname "$0")"
folder=$2
commands=$(cat "${@:3}")
mkdir -p "$folder"
find "$folder" -mindepth 1 -maxdepth 1 ! -name regressions -exec rm -r {} +
mkdir "$folder/scratch"
cp inputs/* "$folder"
cd "$folder"
while read -r code line; do
    arguments=${line%% > *}
    printed=scratch/printed
    [ "$arguments" = "$line" ] || printed=${line##* > }
    status=0
    set -f
    # shellcheck disable=SC2086 # a command is a line of words
    "$partita" $arguments >"$printed" 2>scratch/said </dev/null || status=$?
    set +f
    [ "$status" -eq "$code" ] || { echo "exit code $status: $line" >&2; cat scratch/said >&2; exit 1; }
done <<<"$commands"

if [[ $3 == commands.txt ]]; then
    # A sweep that is killed within a row: files cannot grow beyond 16 KiB.
    (ulimit -c 0 -f 16; exec "$partita" sweep small.json --seeds 0..20 --jobs 1 --out cut >/dev/null 2>&1) || true
fi

# Only the inputs of these commands are kept.
for input in ../inputs/*; do
    [[ $commands == *" ${input##*/}"* ]] || rm "${input##*/}"
done
rm -r scratch
