/* Tests growable arrays. */
#include <assert.h>
#include <stdlib.h>

#include "mesh/base/array.h"
#include "tests/fixtures/test.h"

TEST(array_doubles_only_when_full_and_keeps_its_elements)
{
    static const size_t caps[] = { 3, 3, 3, 6, 6, 6, 12, 12 };
    uint64_t *items = NULL;
    size_t n = 0, cap = 0;
    for (; n < sizeof caps / sizeof *caps; n++) {
        MESH_ARRAY_GROW(items, n, cap, 3);
        assert_int_equal(cap, caps[n]);
        assert(items != NULL);
        items[n] = 100 + n;
    }
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(items[i], 100 + i);
    }
    free(items);
}
