/* The client's driver in a process that goes on without it. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <libwebsockets.h>

#include "client/socket.h"
#include "tests/fixtures/test.h"

/* parley serve sends itself a message, and its edge serves on: libwebsockets would write a line for each mistake of a
 * stranger into the log. */
TEST(nothing_is_logged_after_it)
{
    uv_loop_t loop;
    client_socket *cs = NULL;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(client_socket_new(&loop, 16, &cs), MESH_OK);
    assert_true(lwsl_visible(LLL_ERR));
    client_socket_destroy(&cs);
    assert_false(lwsl_visible(LLL_ERR));
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}
