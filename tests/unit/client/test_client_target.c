/* Tests client/target.h against the schema. */
#include <stdlib.h>

#include "client/target.h"
#include "mesh/base/alloc.h"
#include "tests/fixtures/fixture.h"

/* Returns NULL if the body has no such field. */
static uint64_t *number_in(ProtobufCMessage *body, const char *name)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(body->descriptor, name);
    return field ? (uint64_t *)((char *)body + field->offset) : NULL;
}

static void name_a_message(ProtobufCMessage *body)
{
    static const char *const names[] = { "seq", "thread", "reply_to" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        uint64_t *seq = number_in(body, names[i]);
        if (seq != NULL) {
            *seq = 1;
        }
    }
}

TEST(every_request_with_an_era_field_gets_the_era)
{
    size_t checked = 0;
    for (size_t i = 0; i < client__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *member = &client__request__descriptor.fields[i];
        if (!(member->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)) {
            continue;
        }
        const ProtobufCMessageDescriptor *type = member->descriptor;
        ProtobufCMessage *body = mesh_alloc(type->sizeof_message);
        protobuf_c_message_init(type, body);
        const uint64_t *era = number_in(body, "cursor_era");
        if (era != NULL) {
            name_a_message(body);
            Client__Request request = CLIENT__REQUEST__INIT;
            request.body_case = (Client__Request__BodyCase)member->id;
            request.send = (Client__Send *)body; /* all bodies are members of one union */
            client_target_set_era(&request, 77);
            if (*era != 77) {
                fail_msg("client/target.c lacks Request.%s", member->name);
            }
            checked++;
        }
        free(body);
    }
    assert_true(checked > 0);
}
