package io.granary.tools.following;

import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The server that is followed, or the primaries of the cluster that is followed. For one thread. */
public final class Upstream implements AutoCloseable {

    private final List<UpstreamPrimary> primaries = new ArrayList<>();
    private final boolean cluster;

    private Upstream(boolean cluster) {
        this.cluster = cluster;
    }

    /** Connects to a server, or to all primaries of the cluster to which the server belongs. */
    public static Upstream open(Address server, Access access) throws IOException {
        UpstreamPrimary first = UpstreamPrimary.open(server, access);
        Upstream upstream = new Upstream(first.info().text("cluster_enabled").equals("1"));
        try {
            if (upstream.cluster) {
                first.close();
                upstream.connectToPrimaries(server, access);
            } else {
                upstream.primaries.add(first);
                requirePrimary(first);
            }
            return upstream;
        } catch (IOException | RuntimeException e) {
            upstream.close();
            throw e;
        }
    }

    private static void requirePrimary(UpstreamPrimary server) throws IOException {
        if (!server.info().text("role").equals("master")) {
            Address primary = new Address(server.info().text("master_host"), (int) server.info().number("master_port"));
            throw new IOException(server.address() + " is a replica of " + primary + "; name " + primary);
        }
    }

    private void connectToPrimaries(Address any, Access access) throws IOException {
        Survey survey = Survey.spreadingFrom(List.of(any), access).members();
        if (survey.coveredSlots() < Slot.COUNT) {
            throw new ClusterUnhealthy("only " + survey.coveredSlots() + " slots of the cluster of " + any + " have an owner that answers");
        }
        for (NodeReport primary : survey.answeringOwners()) {
            primaries.add(UpstreamPrimary.open(primary.address(), access));
        }
    }

    boolean isCluster() {
        return cluster;
    }

    List<UpstreamPrimary> primaries() {
        return primaries;
    }

    public List<Address> addresses() {
        return primaries.stream().map(UpstreamPrimary::address).toList();
    }

    @Override
    public void close() throws IOException {
        for (UpstreamPrimary primary : primaries) {
            primary.close();
        }
    }
}
