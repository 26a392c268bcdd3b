package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;

/**
 * A view with the diagnostics that belong to it. They are published together: an old view may name this node as an owner, while newer
 * diagnostics no longer doubt its slots, because it has lost them.
 */
public record DiagnosedView(ClusterView view, Diagnostics diagnostics) {}
