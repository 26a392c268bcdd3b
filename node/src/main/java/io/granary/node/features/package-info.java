/**
 * The optional features of a node, one in each package below this one. A Redis Cluster works without them.
 *
 * <p>{@code io.granary.node.Features} makes them, and no other class of the core may import them. The core sees each of them as a
 * {@link io.granary.node.features.NodeFeature}. A feature may use all of the core, but never another feature.
 */
@NullMarked
package io.granary.node.features;

import org.jspecify.annotations.NullMarked;
