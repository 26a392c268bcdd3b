package io.granary.node;

import io.granary.node.cluster.SlotStatsCommand;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.search.SearchService;
import io.granary.node.features.source.KeySources;
import io.granary.node.features.undo.FlushUndo;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.standalone.StandaloneCommands;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a node that its commands, INFO and its regular tasks concern. All of them are made before a command can run.
 *
 * @param search null without a cluster
 */
record Parts(
        Foundation base, Storage storage, Clients clients, Peers peers, Copies copies, Moves moves, KeySources sources,
        @Nullable SearchService search,
        SlotStatsCommand slotStats, StandaloneCommands standalone, SlowLog slowLog, ObservedCalls observed, LatencyEvents latency,
        FollowCommands following, FlushUndo undo) {}
