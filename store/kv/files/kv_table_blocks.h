/* Chooses where the blocks of LevelDB's table files end, so that the index is small. Any LevelDB reads the result.
 *
 * The layout is chosen per process, because LevelDB's table builder does not identify its database. It may change at
 * any point in a file. */
#ifndef STORE_KV_TABLE_BLOCKS_H
#define STORE_KV_TABLE_BLOCKS_H

/* The process writes the blocks of format 2 until there has been a stop for every start. */
void store_kv_table_blocks_start(void);
void store_kv_table_blocks_stop(void);

#endif
