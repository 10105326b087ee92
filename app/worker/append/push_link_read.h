/* Reads the stored messages that links name, in bounded steps. It is private to this folder. */
#ifndef WORKER_PUSH_LINK_READ_H
#define WORKER_PUSH_LINK_READ_H

#include "worker/append/push_prepare.h"

/* Calls links->take() for each of the links->wanted elements of links->sorted, in any order, until
 * one fails. Then it calls links->done(). links->pg must be initialised. */
void push_links_read_wanted(struct push_links *links);

#endif
