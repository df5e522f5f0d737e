/* Linked list of frames, used for both the send queue (link_queue.c) and the receive backlog (link_backlog.c). */
#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/link/link_priv.h"

void mesh_link_list_put(mesh_link_list *list, zmq_msg_t *frame, bool is_control)
{
    mesh_link_queued_frame *wait = mesh_alloc(sizeof *wait);
    zmq_msg_init(&wait->frame);
    zmq_msg_move(&wait->frame, frame);
    wait->size = sizeof *wait + zmq_msg_size(&wait->frame);
    wait->is_control = is_control;
    mesh_link_queued_frame **at = list->last != NULL ? &list->last->next : &list->first;
    if (is_control) {
        for (at = &list->first; *at != NULL && (*at)->is_control;) {
            at = &(*at)->next;
        }
    }
    wait->next = *at;
    *at = wait;
    list->last = wait->next == NULL ? wait : list->last;
    list->bytes += wait->size;
}

void mesh_link_list_take(mesh_link_list *list, zmq_msg_t *frame)
{
    mesh_link_queued_frame *wait = list->first;
    assert(wait != NULL);
    list->first = wait->next;
    list->last = list->first == NULL ? NULL : list->last;
    list->bytes -= wait->size;
    zmq_msg_init(frame);
    zmq_msg_move(frame, &wait->frame);
    zmq_msg_close(&wait->frame);
    free(wait);
}

void mesh_link_list_clear(mesh_link_list *list)
{
    while (list->first != NULL) {
        zmq_msg_t frame;
        mesh_link_list_take(list, &frame);
        zmq_msg_close(&frame);
    }
}
