/**
 * The expiry of members: the commands that hashes, sets and sorted sets share. This package does not know how a type stores its members,
 * and no type depends on another one through it.
 */
package io.granary.slots.members;
