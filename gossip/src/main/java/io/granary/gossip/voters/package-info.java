/**
 * How the list of voters changes: the old voters choose the next list, and the new voters learn what they have to defend. Silence never
 * changes the list. docs/internals/protocols/named-voters.md has the rules, and why they are safe.
 */
package io.granary.gossip.voters;
