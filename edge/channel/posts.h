/* Processes the store's response to a ChannelRead request: updates the channel's viewers and sends them `posts`
 * events. */
#ifndef EDGE_POSTS_H
#define EDGE_POSTS_H

#include "edge/channel/channel_state.h"

/* Updates the channel from `page`, the store's response to a ChannelRead request. This completes all permission checks
 * in flight, so no viewer remains in state CHECKING or RECHECKING. Does not free the channel, even if it has no viewers
 * left. */
void edge_posts_apply(const mesh_turn *turn, edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page);

#endif
