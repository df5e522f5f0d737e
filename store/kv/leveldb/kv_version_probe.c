/* A program that fails unless LevelDB has the version whose internals we depend on (see LEVELDB_A in the Makefile). */
#include <leveldb/c.h>
#include <stdio.h>

int main(void)
{
    const int major = leveldb_major_version(), minor = leveldb_minor_version();
    if (major != 1 || minor != 23) {
        fprintf(stderr, "error: libleveldb.a has version %d.%d, but parley needs LevelDB 1.23.\n", major, minor);
        return 1;
    }
    return 0;
}
