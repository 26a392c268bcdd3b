package io.granary.node;

import io.granary.node.cluster.SlotStatsCommand;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.features.NodeFeature;
import io.granary.node.info.GcPauses;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.standalone.StandaloneCommands;
import java.util.List;

/** The parts of a node that its commands, INFO and its regular tasks concern. All of them are made before a command can run. */
record Parts(
        Foundation base, Storage storage, Clients clients, Peers peers, Copies copies, Moves moves, List<NodeFeature> features,
        SlotStatsCommand slotStats, StandaloneCommands standalone, SlowLog slowLog, ObservedCalls observed, LatencyEvents latency,
        GcPauses pauses) {}
