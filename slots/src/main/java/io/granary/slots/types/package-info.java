/**
 * The core types of values in one list, and what the server does with values of any type: it checks, copies and digests them, packs
 * their leaves, and removes elements that have expired. {@link io.granary.slots.types.ValueKinds} also takes the types of modules.
 * This package must not contain a command.
 */
package io.granary.slots.types;
