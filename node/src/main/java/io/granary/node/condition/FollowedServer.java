package io.granary.node.condition;

import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Keyspace;

/**
 * A server outside whose changes this node repeats.
 *
 * @param target the standalone server inside the cluster that has the copy; -1 for the databases of the cluster;
 *     {@link Keyspace#ALL_SERVERS} for a site that is not active, whose functions, users and settings are a copy, too
 * @param host where that server runs
 * @param refusal the error for clients that write there
 */
public record FollowedServer(int target, String host, CommandException refusal) {

    /** @param server as {@link NodeCondition#refusalOfWrites} gets it */
    boolean covers(int server) {
        return target == server || target == Keyspace.ALL_SERVERS;
    }
}
