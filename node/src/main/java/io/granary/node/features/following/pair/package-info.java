/**
 * A pair of sites: two clusters of which one accepts writes, while the other one follows it. {@code Pairing} begins a pair,
 * {@code SiteWatch} keeps the sites informed about each other, {@code SiteSwitch} swaps their roles, and {@code LostSite} takes over
 * without the other site. Other packages see only {@code PairOfSites} and {@code ActiveSite}.
 *
 * <p>This package must never make a site the active one unless an operator has asked for it.
 */
@NullMarked
package io.granary.node.features.following.pair;

import org.jspecify.annotations.NullMarked;
