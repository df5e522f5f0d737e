/* Tests which writes a low disk accepts, and that their number is bounded. */
#include "mesh/wire/wire.h"
#include "store/core/low_disk.h"
#include "tests/fixtures/test.h"

#define MANY 100000

static unsigned count_admitted(store_low_disk *disk, const Mesh__Msg *msg, size_t size)
{
    unsigned n = 0;
    while (n < MANY && store_low_disk_admit(disk, msg, size)) {
        n++;
    }
    return n;
}

TEST(removals_use_the_spare_space_and_cannot_lock_out_a_revocation)
{
    store_low_disk disk = { .spare = 7 * STORE_LOW_DISK_REMOVAL_BYTES };
    Mesh__Change change = MESH__CHANGE__INIT;
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    MESH_MSG(changing, CHANGE, change, &change);
    MESH_MSG(revoking, REVOKE, revoke, &revoke);
    change.op = MESH__CHANGE_OP__CHANGE_EDIT;
    assert_int_equal(count_admitted(&disk, &changing, 0), 0);
    change.op = MESH__CHANGE_OP__CHANGE_DELETE;
    assert_int_equal(count_admitted(&disk, &changing, 0), 7 + STORE_LOW_DISK_LAST_REMOVALS);
    assert_int_equal(count_admitted(&disk, &revoking, 0), STORE_LOW_DISK_LAST_REMOVALS);
}

TEST(deliveries_leave_most_of_the_spare_space_to_removals)
{
    store_low_disk disk = { .spare = 40000 };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Append append = MESH__APPEND__INIT;
    MESH_MSG(msg, APPEND, append, &append);
    append.entry = &entry;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    assert_int_equal(count_admitted(&disk, &msg, 1000), 40 / STORE_LOW_DISK_DELIVERY_SHARE);
    disk.spare = 30000; /* the next measurement */
    assert_int_equal(count_admitted(&disk, &msg, 1000), 0);
    entry.kind = MESH__ENTRY_KIND__ENTRY_DELETED;
    assert_true(store_low_disk_admit(&disk, &msg, 1000));
}

TEST(clearing_a_chat_is_a_removal_on_both_shards)
{
    Mesh__ChatClear clear = MESH__CHAT_CLEAR__INIT;
    MESH_MSG(request, CHAT_CLEAR, chat_clear, &clear);
    assert_true(store_low_disk_admit(&(store_low_disk){ 0 }, &request, 100));

    Mesh__Marks marks = MESH__MARKS__INIT, *list[] = { &marks };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Append append = MESH__APPEND__INIT;
    MESH_MSG(notice, APPEND, append, &append);
    append.entry = &entry;
    entry.marks = list;
    entry.n_marks = 1;
    marks.cleared_seq = 7;
    assert_false(store_low_disk_admit(&(store_low_disk){ 0 }, &notice, 100));
    marks.clears_history = true;
    assert_true(store_low_disk_admit(&(store_low_disk){ 0 }, &notice, 100));
}

TEST(removing_a_device_is_a_removal_but_publishing_keys_is_not)
{
    static char phone[] = "phone";
    char *devices[] = { phone };
    Mesh__KeysSet set = MESH__KEYS_SET__INIT;
    Mesh__KeysRequest request = MESH__KEYS_REQUEST__INIT;
    Mesh__Keys keys = MESH__KEYS__INIT;
    MESH_MSG(msg, KEYS_WRITE, keys_write, &keys);
    request.body_case = MESH__KEYS_REQUEST__BODY_KEYS_SET;
    request.keys_set = &set;
    set.remove = devices;
    for (set.n_remove = 0; set.n_remove <= 1; set.n_remove++) {
        mesh_buf packed = { 0 };
        mesh_wire_pack(&request, &packed);
        keys.request = (ProtobufCBinaryData){ packed.size, packed.data };
        assert_int_equal(store_low_disk_admit(&(store_low_disk){ 0 }, &msg, packed.size), set.n_remove);
        mesh_buf_fini(&packed);
    }
}
