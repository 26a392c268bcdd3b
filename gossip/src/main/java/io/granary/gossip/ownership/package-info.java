/** Slot ownership: the claims in heartbeats, and CLUSTER SETSLOT. */
package io.granary.gossip.ownership;
