package io.granary.tools.rollout;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.shape.Reshaping;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The nodes in the pods of a StatefulSet. It uses the IP addresses of the pods, because DNS lags behind a restart. */
final class PodNodes {

    private final Map<Pod, NodeReport> reports = new LinkedHashMap<>();
    private final Access access;

    PodNodes(List<Pod> pods, int port, Access access) {
        this.access = access;
        List<Pod> placed = pods.stream().filter(pod -> !pod.ip().isEmpty()).toList();
        List<NodeReport> answers = Survey.of(placed.stream().map(pod -> new Address(pod.ip(), port)).toList(), access).reports();
        for (int i = 0; i < placed.size(); i++) {
            reports.put(placed.get(i), answers.get(i));
        }
    }

    /** The reports of all pods that have an address. */
    Survey reports() {
        return new Survey(List.copyOf(reports.values()));
    }

    /** Empty if the pod has no address yet. */
    Optional<NodeReport> in(Pod pod) {
        return Optional.ofNullable(reports.get(pod));
    }

    boolean is(Pod pod, Predicate<NodeReport> condition) {
        return in(pod).filter(condition).isPresent();
    }

    boolean isMember(Pod pod) {
        return is(pod, node -> node.reachable() && !node.isOutsider());
    }

    /** The ordinals of all pods that some node knows as a member, by the host names that they have announced. */
    IntStream memberOrdinals(String statefulSet) {
        Pattern hostname = Pattern.compile(Pattern.quote(statefulSet) + "-(\\d{1,9})\\..*");
        return reports.values().stream().flatMap(node -> node.known().stream()).map(entry -> hostname.matcher(entry.hostname()))
                .filter(Matcher::matches).mapToInt(name -> Integer.parseInt(name.group(1))).distinct().sorted();
    }

    /** An abandoned scale-in leaves pods outside the cluster, which never become ready. Returns whether this added the pod. */
    boolean readmit(Pod pod, long timeoutMs) throws IOException {
        if (pod.terminating() || !is(pod, NodeReport::isOutsider)) {
            return false;
        }
        Survey cluster = cluster();
        try (Links links = new Links(access)) {
            return cluster.healthy() && Reshaping.add(in(pod).orElseThrow(), cluster, links, timeoutMs);
        }
    }

    /** The members of the cluster, also those that are down; none if no member answers. */
    Survey cluster() {
        return Survey.spreadingFrom(reports.values().stream().filter(NodeReport::reachable)
                .max(Comparator.comparingInt(node -> node.known().size())).map(NodeReport::address).stream().toList(), access).members();
    }
}
