package io.granary.tools.cluster;

import io.granary.node.shared.SharedDirectives;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A user, a library of functions or a setting that is not the same on all nodes of a cluster, although its nodes share these. It never
 * contains rules, passwords or values.
 *
 * @param item what it is, and its name: {@code user alice}
 * @param nodes the nodes that differ from most others
 */
public record Difference(String item, List<Address> nodes) {

    private static final String DIRECTIVE = "cluster-shared";
    private static final String SETTING = "setting ";

    /** The content of each item at one node. */
    private record Contents(Address node, Map<String, String> items) {}

    /**
     * Compares the nodes of a cluster that answered. The result is empty if they share nothing. Other servers are not compared, nor are
     * the nodes that an upgrade has yet to restart, which have other defaults.
     *
     * @param survey the nodes; outsiders do not count
     */
    public static Optional<List<Difference>> among(Survey survey, Access access) {
        boolean mixed = survey.members().mixesReleases();
        List<Address> members = survey.members().answering().stream()
                .filter(node -> node.isGranary() && !(mixed && node.runsPreviousRelease())).map(NodeReport::address).toList();
        SortedSet<String> parts = new TreeSet<>();
        Together.map(members, address -> shared(address, access)).forEach(value -> parts.addAll(List.of(value.split(" "))));
        parts.remove("");
        if (parts.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(compare(
                Together.map(members, address -> contents(address, parts, access)).stream().flatMap(Optional::stream).toList()));
    }

    /** The content of each item that a node shares. It includes passwords, so never show it. */
    public static Map<String, String> sharedBy(NodeReport node, Access access) {
        String parts = shared(node.address(), access);
        return parts.isEmpty() ? Map.of()
                : contents(node.address(), new TreeSet<>(List.of(parts.split(" "))), access).map(Contents::items).orElse(Map.of());
    }

    /** The items of an earlier {@link #sharedBy} that a node no longer has in the same form, except directives that it does not know. */
    public static List<String> lostBy(NodeReport node, Map<String, String> earlier, Access access) {
        SortedSet<String> parts = new TreeSet<>(List.of(earlier.getOrDefault(SETTING + DIRECTIVE, "").split(" ")));
        Map<String, String> now = contents(node.address(), parts, access).map(Contents::items).orElse(earlier);
        return earlier.entrySet().stream().filter(item -> now.containsKey(item.getKey()) || !item.getKey().startsWith(SETTING))
                .filter(item -> !item.getValue().equals(now.get(item.getKey()))).map(item -> ShownName.of(item.getKey())).toList();
    }

    /** Whether the nodes differ in the directive that says what they share. */
    public boolean isAboutSharing() {
        return item.equals(SETTING + DIRECTIVE);
    }

    private static String shared(Address address, Access access) {
        try (Connection connection = Connection.open(address, access)) {
            return connection.setting(DIRECTIVE);
        } catch (IOException _) {
            return "";
        }
    }

    /** Empty if the node does not answer. */
    private static Optional<Contents> contents(Address address, SortedSet<String> parts, Access access) {
        Map<String, String> items = new TreeMap<>();
        try (Connection connection = Connection.open(address, access)) {
            if (parts.contains("users")) {
                for (Frame line : connection.call("ACL", "LIST").items()) {
                    String[] words = line.text().split(" ", 3);
                    items.put(words[0] + " " + words[1], words[2]);
                }
            }
            if (parts.contains("functions")) {
                for (Frame library : connection.call("FUNCTION", "LIST", "WITHCODE").items()) {
                    Map<String, Frame> fields = Replies.map(library);
                    items.put("library " + text(fields, "library_name"), text(fields, "library_code"));
                }
            }
            Replies.map(connection.call("CONFIG", "GET", "*")).forEach((name, value) -> {
                if (name.equals(DIRECTIVE) || (parts.contains("settings") && SharedDirectives.areShared(name))) {
                    items.put(SETTING + name, value.text());
                }
            });
            return Optional.of(new Contents(address, items));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    private static String text(Map<String, Frame> fields, String name) {
        Frame value = fields.get(name);
        return value == null ? "" : value.text();
    }

    private static List<Difference> compare(List<Contents> nodes) {
        SortedSet<String> names = nodes.stream().flatMap(contents -> contents.items.keySet().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        List<Difference> differences = new ArrayList<>();
        for (String name : names) {
            SortedMap<String, List<Address>> byContent = new TreeMap<>();
            // an older release cannot have a newer directive
            boolean optional = name.startsWith(SETTING) && !name.equals(SETTING + DIRECTIVE);
            List<Address> compared = new ArrayList<>();
            for (Contents contents : nodes) {
                if (!optional || contents.items.containsKey(name)) {
                    compared.add(contents.node);
                    byContent.computeIfAbsent(contents.items.getOrDefault(name, ""), _ -> new ArrayList<>()).add(contents.node);
                }
            }
            if (byContent.size() > 1) {
                List<Address> most = byContent.values().stream().max(Comparator.comparingInt(List::size)).orElseThrow();
                differences.add(new Difference(ShownName.of(name), compared.stream().filter(node -> !most.contains(node)).toList()));
            }
        }
        return differences;
    }
}
