/* The edge converts `keys.*` messages by decoding them with the other schema, so the two schemas must agree. */
#include "client.pb-c.h"
#include "mesh.pb-c.h"
#include "tests/fixtures/test.h"

static void assert_same(const ProtobufCMessageDescriptor *a, const ProtobufCMessageDescriptor *b)
{
    assert_int_equal(a->n_fields, b->n_fields);
    for (unsigned i = 0; i < a->n_fields; i++) {
        assert_string_equal(a->fields[i].name, b->fields[i].name);
        assert_int_equal(a->fields[i].id, b->fields[i].id);
        assert_int_equal(a->fields[i].type, b->fields[i].type);
        assert_int_equal(a->fields[i].label, b->fields[i].label);
        if (a->fields[i].type == PROTOBUF_C_TYPE_MESSAGE) {
            assert_same(a->fields[i].descriptor, b->fields[i].descriptor);
        }
    }
}

TEST(clients_and_nodes_encode_key_messages_alike)
{
    assert_same(&client__keys_set__descriptor, &mesh__keys_set__descriptor);
    assert_same(&client__keys_query__descriptor, &mesh__keys_query__descriptor);
    assert_same(&client__keys_claim__descriptor, &mesh__keys_claim__descriptor);
    assert_same(&client__keys_send__descriptor, &mesh__keys_send__descriptor);
    assert_same(&client__keys_sync__descriptor, &mesh__keys_sync__descriptor);
    assert_same(&client__keys_backup__descriptor, &mesh__keys_backup__descriptor);
    assert_same(&client__keys_restore__descriptor, &mesh__keys_restore__descriptor);
    assert_same(&client__keys_version__descriptor, &mesh__keys_version__descriptor);
    assert_same(&client__key_directories__descriptor, &mesh__key_directories__descriptor);
    assert_same(&client__keys_claimed__descriptor, &mesh__keys_claimed__descriptor);
    assert_same(&client__keys_sent__descriptor, &mesh__keys_sent__descriptor);
    assert_same(&client__keys_mailbox__descriptor, &mesh__keys_mailbox__descriptor);
    assert_same(&client__keys_restored__descriptor, &mesh__keys_restored__descriptor);
}
