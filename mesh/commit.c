/* Holds the commit from which this program was built. */
#include "mesh/commit.h"

static const char *built_from = "";

void mesh_commit_set(const char *commit)
{
    built_from = commit;
}

const char *mesh_commit(void)
{
    return built_from;
}
