/**
 * The hand-over at the end of a slot migration: it transfers the ownership of slots, without a moment in which both sides write to them.
 */
package io.granary.gossip.handover;
