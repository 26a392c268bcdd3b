package io.granary.tools.cluster;

import java.util.List;
import java.util.Locale;

/** Numbers and lists in sentences for the operator. */
final class Phrases {

    /** More names than these are only counted. */
    private static final int NAMED = 4;

    private Phrases() {}

    static String count(long number, String one, String several) {
        return String.format(Locale.ROOT, "%,d %s", number, number == 1 ? one : several);
    }

    /** {@code a, b and c}, or {@code a, b, c, d and 5 more}. */
    static String listed(List<String> names) {
        if (names.size() > NAMED + 1) {
            return String.join(", ", names.subList(0, NAMED)) + " and " + (names.size() - NAMED) + " more";
        }
        return names.size() < 2 ? String.join("", names)
                : String.join(", ", names.subList(0, names.size() - 1)) + " and " + names.getLast();
    }

    /** A node whose address is not known has its ID instead. */
    static String addresses(List<NodeReport> nodes) {
        return listed(nodes.stream().map(node -> (node.address().port() == 0 ? "the node " : "") + node.address()).toList());
    }

    /** As {@link #addresses}, each with its ID as the table of {@code status} shows it. */
    static String identities(List<NodeReport> nodes) {
        return listed(nodes.stream().map(node -> node.address().port() == 0 || !node.hasEntry() ? addresses(List.of(node))
                : node.address() + " (" + node.id().substring(0, NodeEntry.SHORT_ID) + ")").toList());
    }

    static String capitalized(String clause) {
        return Character.toUpperCase(clause.charAt(0)) + clause.substring(1);
    }
}
