/**
 * Top-K lists: the commands {@code TOPK.*} of Redis's module for probabilistic types. Their chance follows from the bytes of the value, so
 * replicas that repeat a command get the same value. This package must not use {@code SlotCall.random}, and must not know how lists are
 * written to files.
 */
package io.granary.modules.topk;
