/* Pins the lists that are derived from store/kv/tables.h. Replicas of different releases must move and delete the same
 * tables in the same order. A new table is empty until all replicas know it. */
#include <string.h>

#include "store/kv/tables.h"
#include "tests/fixtures/test.h"

static void assert_tables(store_tables_set set, const char *expected)
{
    store_tables list = store_tables_list(set);
    assert_string_equal(list.letters, expected);
    for (int letter = 0; letter <= UINT8_MAX; letter++) {
        assert_int_equal(store_tables_contain(set, (uint8_t)letter), letter != 0 && strchr(expected, letter) != NULL);
    }
}

TEST(slot_moves_and_deletes_its_tables_in_key_order)
{
    assert_tables(STORE_TABLES_MOVED, "0123456789:;<=ABCDFHIJKLMNPQRSTUWZ_abcdhijklmnpqrtuvwyz");
    assert_tables(STORE_TABLES_SLOT_DELETED, "0123456789:;<=ABCDFHIJKLMNPQRSTUWZ_abcdhijklmnpqrtuvwyz~");
}

TEST(chat_deletion_keeps_its_order)
{
    assert_tables(STORE_TABLES_CHAT_DELETED, "2SmdnrtWRBPUCD_169=<");
}

TEST(purge_covers_the_tables_with_text)
{
    assert_tables(STORE_TABLES_TEXT, "8;CHJLMSXY_chikmnopqrxz");
    assert_tables(STORE_TABLES_COPIED, "XY");
}

TEST(filter_covers_copies_and_deduplication_records)
{
    assert_tables(STORE_TABLES_FILTERED, "Xd");
}

/* tests/live/export_records.test.mjs checks what an export has from these tables. */
TEST(export_covers_the_tables_with_original_data_of_a_user)
{
    assert_tables(STORE_TABLES_EXPORTED, "3CIJLMShjkmpqruvyz");
}

TEST(table_of_users_or_with_text_is_exported_or_has_a_reason)
{
    const store_tables tables = store_tables_list(STORE_TABLES_WITHOUT_USERS);
    for (const char *letter = tables.letters; *letter != '\0'; letter++) {
        assert_false(store_tables_contain(STORE_TABLES_OF_USERS, (uint8_t)*letter));
        assert_false(store_tables_contain(STORE_TABLES_TEXT, (uint8_t)*letter));
    }
}
