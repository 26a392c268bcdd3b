/**
 * Membership changes of the voter list: the old voters choose the next list with Paxos, and the new voters catch up with their decisions
 * under joint consensus. A failure never changes the list. docs/internals/protocols/named-voters.md gives the rules and the safety
 * argument.
 */
package io.granary.gossip.voters;
