/**
 * Following as a part of a node: it connects the runner with the two kinds of upstream, and has the commands and the section of INFO
 * that concern both. It contains no step of a protocol.
 */
@NullMarked
package io.granary.node.features.following.feature;

import org.jspecify.annotations.NullMarked;
