/**
 * The write quorum as Vertical Paxos II, with the voters as its configuration master. The primary chooses its in-sync set
 * ({@code StoredQuorum}) and has the voters store it ({@code Leadership}). Its successor reads the set from the voters, and compares its
 * log ({@code CompletenessCheck}) with enough nodes of that set that have lost nothing ({@code Integrity}).
 */
package io.granary.gossip.insync;
