// The symbols of Android's C library that glibc lacks or defines differently. build.mjs exports each `bionic_NAME` as
// NAME, and forwards all other symbols to glibc.
#include <errno.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern "C" {

// ---- different constants and layouts ----

char bionic___sF[3 * 152]; // the standard streams, of which libc++ only takes the addresses
FILE *bionic_stderr = stderr;

int *bionic___errno()
{
    return &errno;
}

long bionic_sysconf(int name)
{
    enum { PAGESIZE = 39, PAGE_SIZE = 40, NPROCESSORS_CONF = 96, NPROCESSORS_ONLN = 97 };
    if (name == PAGESIZE || name == PAGE_SIZE) {
        return sysconf(_SC_PAGESIZE);
    }
    return name == NPROCESSORS_CONF || name == NPROCESSORS_ONLN ? sysconf(_SC_NPROCESSORS_ONLN) : -1;
}

locale_t bionic_newlocale()
{
    return newlocale(LC_ALL_MASK, "C", nullptr);
}

// glibc's jmp_buf is larger than the caller's. Running bytecode sets jump targets, but does not jump.
int bionic__setjmp()
{
    return 0;
}

void bionic__longjmp()
{
    abort();
}

// ---- fortified functions, without their checks ----

const char *bionic___strchr_chk(const char *text, int character)
{
    return strchr(text, character);
}

size_t bionic___strlen_chk(const char *text)
{
    return strlen(text);
}

int bionic___vsnprintf_chk(char *text, size_t size, int, size_t, const char *format, va_list arguments)
{
    return vsnprintf(text, size, format, arguments);
}

ssize_t bionic___write_chk(int file, const void *bytes, size_t size)
{
    return write(file, bytes, size);
}

// ---- messages ----

void bionic_android_set_abort_message(const char *message)
{
    fprintf(stderr, "%s\n", message);
}

void bionic___assert2(const char *file, int line, const char *, const char *condition)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition);
    abort();
}

// The symbols of liblog have no version, so they need no prefix.
void __android_log_write(int, const char *tag, const char *message)
{
    fprintf(stderr, "%s: %s\n", tag, message);
}

void __android_log_vprint(int level, const char *tag, const char *format, va_list arguments)
{
    char message[1024];
    vsnprintf(message, sizeof message, format, arguments);
    __android_log_write(level, tag, message);
}

void __android_log_print(int level, const char *tag, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    __android_log_vprint(level, tag, format, arguments);
    va_end(arguments);
}

void __android_log_assert(const char *condition, const char *tag)
{
    __android_log_write(0, tag, condition);
    abort();
}
}
