package io.granary.tools.granary;

import io.granary.tools.client.Access;
import io.granary.tools.cluster.NodeReport;
import java.util.HashMap;
import java.util.Map;

/**
 * The commands per second that nodes run for clients other than this tool, between two samples. The rate that a node reports
 * includes the tool's own queries, which are nearly all the commands of an idle node.
 */
final class OperationRates {

    private static final double NS_PER_SECOND = 1e9;

    private record Look(long commands, long atNs) {}

    private final Access access;
    private final Map<String, Look> before = new HashMap<>();

    /** @param access how the tool takes its samples */
    OperationRates(Access access) {
        this.access = access;
    }

    /**
     * The commands per second since the last sample of the node. The first time, the rate that the node reports; -1 if the node
     * does not answer.
     */
    long since(NodeReport report, long nowNs) {
        long commands = report.info().number("total_commands_processed");
        Look last = before.put(report.id(), new Look(commands, nowNs));
        boolean counted = last != null && last.commands() >= 0 && last.commands() <= commands;
        return !counted ? report.info().number("instantaneous_ops_per_sec")
                : Math.round(Math.max(0, commands - last.commands() - report.commands(access)) * NS_PER_SECOND / (nowNs - last.atNs()));
    }
}
