// The replacement for the kernel's vDSO: a shared library of one page, which reads the clocks from the page behind it.
// `lent_clock.rs` describes that page. Every address equals its offset in the file, or glibc would ignore the library.

    .pushsection .rodata.partita_vdso, "a"
    .balign 16
    .globl partita_vdso
    .hidden partita_vdso
partita_vdso:
.Lstart:

    .set .Lreadings_left, .Lstart + 4096
    .set .Llast_reading, .Lreadings_left + 8
    .set .Lwall_offset, .Lreadings_left + 16

// The ELF header: 64 bits, little-endian, a shared object for x86-64 with two segments and no sections.
    .byte 0x7f, 'E', 'L', 'F', 2, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0
    .short 3, 62
    .long 1
    .quad 0, .Lsegments - .Lstart, 0
    .long 0
    .short 64, 56, 2, 64, 0, 0

// PT_LOAD for the whole page, and PT_DYNAMIC.
.Lsegments:
    .long 1, 5
    .quad 0, 0, 0, 4096, 4096, 4096
    .long 2, 4
    .quad .Ldynamic - .Lstart, .Ldynamic - .Lstart, .Ldynamic - .Lstart
    .quad .Lsymbols - .Ldynamic, .Lsymbols - .Ldynamic, 8

.Ldynamic:
    .quad 4, .Lhash - .Lstart                           // DT_HASH
    .quad 5, .Lstrings - .Lstart                        // DT_STRTAB
    .quad 6, .Lsymbols - .Lstart                        // DT_SYMTAB
    .quad 10, .Lend_of_strings - .Lstrings              // DT_STRSZ
    .quad 11, 24                                        // DT_SYMENT
    .quad 14, .Llibrary_name - .Lstrings                // DT_SONAME
    .quad 0x6ffffff0, .Lsymbol_versions - .Lstart       // DT_VERSYM
    .quad 0x6ffffffc, .Lversions - .Lstart              // DT_VERDEF
    .quad 0x6ffffffd, 2                                 // DT_VERDEFNUM
    .quad 0, 0

// The null symbol, and three global functions.
.Lsymbols:
    .quad 0, 0, 0
    .irp function, clock_gettime, gettimeofday, time
    .long .Lname_of_\function - .Lstrings
    .byte 0x12, 0
    .short 1
    .quad .L\function - .Lstart, 0
    .endr

// One bucket, whose chain has all symbols.
.Lhash:
    .long 1, 4
    .long 1
    .long 0, 2, 3, 0

// The library's own name, and the version of its symbols. Each has the hash of its name.
.Lversions:
    .short 1, 1, 1, 1
    .long 0x0deebfa1, 20, 28, .Llibrary_name - .Lstrings, 0
    .short 1, 0, 2, 1
    .long 0x03ae75f6, 20, 0, .Lversion_name - .Lstrings, 0
.Lsymbol_versions:
    .short 0, 2, 2, 2

.Lstrings:
    .byte 0
.Llibrary_name:
    .asciz "linux-vdso.so.1"
.Lversion_name:
    .asciz "LINUX_2.6"
    .irp function, clock_gettime, gettimeofday, time
.Lname_of_\function:
    .asciz "__vdso_\function"
    .endr
.Lend_of_strings:

// Uses up one reading, and returns its time in rax, on the wall clock if r8 is all ones. Sets the carry flag if none is left.
.Ltake_reading:
    mov rcx, [rip + .Lreadings_left]
    sub rcx, 1
    jc 2f
    mov [rip + .Lreadings_left], rcx
    imul rax, rcx, -{tick}
    add rax, [rip + .Llast_reading]
    and r8, [rip + .Lwall_offset]
    add rax, r8
    // Leaves the seconds in rax, and the nanoseconds in rdx.
    xor edx, edx
    mov ecx, 1000000000
    div rcx
    clc
2:  ret

.Lclock_gettime:
    cmp edi, 31
    ja 2f
    mov eax, {lent_clocks}
    bt eax, edi
    jnc 2f
    mov eax, {wall_clocks}
    bt eax, edi
    sbb r8, r8
    call .Ltake_reading
    jc 2f
    mov [rsi], rax
    mov [rsi + 8], rdx
    xor eax, eax
    ret
2:  mov eax, {clock_gettime}
    syscall
    ret

// The tracer answers the rare calls without a time, or with a time zone.
.Lgettimeofday:
    test rdi, rdi
    jz 2f
    test rsi, rsi
    jnz 2f
    or r8, -1
    call .Ltake_reading
    jc 2f
    mov [rdi], rax
    mov eax, edx
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
    xor eax, eax
    ret
2:  mov eax, {gettimeofday}
    syscall
    ret

.Ltime:
    or r8, -1
    call .Ltake_reading
    jc 2f
    test rdi, rdi
    jz 3f
    mov [rdi], rax
3:  ret
2:  mov eax, {time}
    syscall
    ret

    .org .Lstart + 4096
    .popsection
