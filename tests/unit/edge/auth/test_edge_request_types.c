/* Tests that the table of request types agrees with proto/client.proto. */
#include <stdio.h>
#include <string.h>

#include "edge/auth/request_types.h"
#include "tests/fixtures/fixture.h"

static bool is_body(const ProtobufCFieldDescriptor *field)
{
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

static bool is_public(const char *name, bool get)
{
    return edge_request_types_is_public((mesh_slice){ (const uint8_t *)name, strlen(name) }, get);
}

TEST(every_request_type_has_a_row)
{
    const ProtobufCMessageDescriptor *requests = &client__request__descriptor;
    for (unsigned i = 0; i < requests->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &requests->fields[i];
        const edge_request_type *type = edge_request_types_get(field->id);
        if (!is_body(field)) {
            assert_null(type);
        } else if (type == NULL) {
            fail_msg("Request.%s has no row in edge/auth/request_types.h", field->name);
        } else {
            assert_string_equal(type->name, field->name);
        }
    }
    assert_null(edge_request_types_get(CLIENT__REQUEST__BODY__NOT_SET));
    assert_null(edge_request_types_get(UINT32_MAX));
}

static void assert_has_fields(const ProtobufCMessageDescriptor *message, const char *names)
{
    char name[64];
    for (int length; sscanf(names, "%63[^ |]%n", name, &length) == 1; names += length, names += strspn(names, " |")) {
        if (protobuf_c_message_descriptor_get_field_by_name(message, name) == NULL) {
            fail_msg("%s has no field %s", message->name, name);
        }
    }
}

TEST(openapi_columns_name_existing_fields)
{
    const ProtobufCMessageDescriptor *requests = &client__request__descriptor;
    for (unsigned i = 0; i < requests->n_fields; i++) {
        const edge_request_type *type = edge_request_types_get(requests->fields[i].id);
        if (type != NULL) {
            assert_has_fields(requests->fields[i].descriptor, type->required);
            assert_non_null(
                protobuf_c_message_descriptor_get_field_by_name(&client__event__descriptor, type->response));
            assert_true(type->summary[0] != '\0');
            assert_null(strpbrk(type->summary, "\"\\\n")); /* the summary is written to JSON without escaping */
        }
    }
}

TEST(public_requests_need_the_exact_name_and_method)
{
    assert_true(is_public("about", true));
    assert_true(is_public("connect", false));
    assert_true(is_public("account.login", false));
    assert_false(is_public("account.login", true));
    assert_false(is_public("account_login", false));
    assert_false(is_public("account.logout", false));
    assert_false(is_public("account", false));
    assert_false(is_public("", false));
}
