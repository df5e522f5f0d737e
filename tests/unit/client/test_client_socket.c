/* Tests the client's socket driver in a process that keeps running after the driver is destroyed. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <libwebsockets.h>

#include "client/socket.h"
#include "tests/fixtures/test.h"

/* `parley serve` uses the client to send itself a message, and its edge then keeps running. If libwebsockets logging
 * stayed on, every invalid request from an unauthenticated client would write a log line. */
TEST(libwebsockets_logging_is_off_after_destroy)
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
