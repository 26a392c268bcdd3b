/**
 * Following as a feature of a node: it connects the runner with the two kinds of upstream, and has the commands and the INFO section that
 * concern both. It contains no protocol logic.
 */
@NullMarked
package io.granary.node.features.following.feature;

import org.jspecify.annotations.NullMarked;
