/**
 * Balances the load of the primaries by itself ({@code cluster-balance-slots-per-hour}). One primary measures the load of all slots, and
 * orders moves of slots where an operator would run {@code granary rebalance --by load}.
 * {@link io.granary.node.features.balance.LoadBalance} decides, without a clock or sockets. This package must never move a slot while a
 * node is down.
 */
@NullMarked
package io.granary.node.features.balance;

import org.jspecify.annotations.NullMarked;
