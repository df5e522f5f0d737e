/* Applies the response to a channel read to the channel's viewers, and sends them `posts` events. */
#ifndef EDGE_POSTS_H
#define EDGE_POSTS_H

#include "edge/channel/channel_state.h"

/* Afterwards, no viewer is CHECKING or RECHECKING. The channel may have no viewers left, but is not freed. */
void edge_posts_apply(const mesh_turn *turn, edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page);

#endif
