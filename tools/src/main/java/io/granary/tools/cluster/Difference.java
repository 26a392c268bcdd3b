package io.granary.tools.cluster;

import io.granary.node.shared.SharedDirectives;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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

    /**
     * Compares the nodes of a cluster that answered. The result is empty if they share nothing.
     *
     * @param survey the nodes; outsiders do not count
     */
    public static Optional<List<Difference>> among(Survey survey, Access access) {
        List<Address> members = survey.members().answeringAddresses();
        Map<Address, String> shared = ask(members, address -> shared(address, access));
        SortedSet<String> parts = new TreeSet<>();
        shared.values().forEach(value -> parts.addAll(List.of(value.split(" "))));
        parts.remove("");
        if (parts.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(compare(ask(members, address -> contents(address, parts, access))));
    }

    /** Whether the nodes differ in the directive that says what they share. */
    public boolean isAboutSharing() {
        return item.equals(SETTING + DIRECTIVE);
    }

    @FunctionalInterface
    private interface Question<T> {
        T ask(Address address) throws IOException;
    }

    /** Asks all nodes in parallel. Leaves out those that do not answer. */
    private static <T> Map<Address, T> ask(List<Address> addresses, Question<T> question) {
        Map<Address, T> answers = new LinkedHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Map<Address, CompletableFuture<T>> asked = new LinkedHashMap<>();
            addresses.forEach(address -> asked.put(address, CompletableFuture.supplyAsync(() -> {
                try {
                    return question.ask(address);
                } catch (IOException _) {
                    return null;
                }
            }, threads)));
            asked.forEach((address, answer) -> {
                T value = answer.join();
                if (value != null) {
                    answers.put(address, value);
                }
            });
        }
        return answers;
    }

    private static String shared(Address address, Access access) throws IOException {
        try (Connection connection = Connection.open(address, access)) {
            return connection.setting(DIRECTIVE);
        } catch (ErrorReply _) {
            return "";
        }
    }

    /** The content of each item at one node. */
    private static Map<String, String> contents(Address address, SortedSet<String> parts, Access access) throws IOException {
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
        }
        return items;
    }

    private static String text(Map<String, Frame> fields, String name) {
        Frame value = fields.get(name);
        return value == null ? "" : value.text();
    }

    private static List<Difference> compare(Map<Address, Map<String, String>> nodes) {
        SortedSet<String> names = nodes.values().stream().flatMap(items -> items.keySet().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        List<Difference> differences = new ArrayList<>();
        for (String name : names) {
            SortedMap<String, List<Address>> byContent = new TreeMap<>();
            // an older release cannot have a newer directive
            boolean optional = name.startsWith(SETTING) && !name.equals(SETTING + DIRECTIVE);
            List<Address> compared = new ArrayList<>();
            nodes.forEach((node, items) -> {
                if (!optional || items.containsKey(name)) {
                    compared.add(node);
                    byContent.computeIfAbsent(items.getOrDefault(name, ""), _ -> new ArrayList<>()).add(node);
                }
            });
            if (byContent.size() > 1) {
                List<Address> most = byContent.values().stream().max(Comparator.comparingInt(List::size)).orElseThrow();
                differences.add(new Difference(ShownName.of(name), compared.stream().filter(node -> !most.contains(node)).toList()));
            }
        }
        return differences;
    }
}
