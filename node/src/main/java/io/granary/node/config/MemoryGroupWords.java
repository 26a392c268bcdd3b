package io.granary.node.config;

import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.MemoryGroup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the words behind the name of one memory group. */
final class MemoryGroupWords {

    private final String name;
    private List<String> prefixes;
    private int database;
    private long limitBytes;
    private long reserveBytes;
    private boolean clusterWide;
    private @Nullable EvictionPolicy policy;

    /** @param group has the values that the words do not change */
    MemoryGroupWords(MemoryGroup group) {
        name = group.name();
        prefixes = group.prefixes();
        database = group.database();
        limitBytes = group.limitBytes();
        reserveBytes = group.reserveBytes();
        clusterWide = group.clusterWide();
        policy = group.policy();
    }

    void read(List<String> words) throws BadValueException {
        List<String> newPrefixes = new ArrayList<>();
        for (int i = 0; i < words.size(); i++) {
            String word = Latin1.lower(words.get(i));
            if (word.equals("cluster") || word.equals("node")) {
                clusterWide = word.equals("cluster");
                continue;
            }
            if (!List.of("pattern", "database", "limit", "reserve", "policy").contains(word)) {
                throw refused("unknown word '" + words.get(i)
                        + "'; a group has pattern, database, limit, reserve, policy, and cluster or node");
            }
            i++;
            if (i == words.size()) {
                throw refused("there is no value after '" + word + "'");
            }
            String value = words.get(i);
            switch (word) {
                case "pattern" -> newPrefixes.add(prefix(value));
                case "database" -> database = database(value);
                case "limit" -> limitBytes = bytes(value);
                case "reserve" -> reserveBytes = bytes(value);
                default -> policy = policy(value);
            }
        }
        prefixes = newPrefixes.isEmpty() ? prefixes : List.copyOf(newPrefixes);
    }

    /** The group, if its values fit together. */
    MemoryGroup complete() throws BadValueException {
        boolean selects = !prefixes.isEmpty() || database >= 0;
        if (name.equals(MemoryGroup.DEFAULT) && selects) {
            throw refused("it has the keys of no other group, so it has no pattern and no database");
        }
        if (!name.equals(MemoryGroup.DEFAULT) && !selects) {
            throw refused("it needs a pattern or a database");
        }
        if (limitBytes > 0 && reserveBytes > limitBytes) {
            throw refused("its reserve is higher than its limit");
        }
        return new MemoryGroup(name, prefixes, database, limitBytes, reserveBytes, clusterWide, policy);
    }

    private String prefix(String pattern) throws BadValueException {
        String prefix = pattern.isEmpty() ? "" : pattern.substring(0, pattern.length() - 1);
        if (!pattern.endsWith("*") || prefix.chars().anyMatch(c -> "*?[\\".indexOf(c) >= 0)) {
            throw refused("its pattern must be the beginning of names and a '*', as in cache:*");
        }
        return prefix;
    }

    private int database(String value) throws BadValueException {
        NumberText text = new NumberText(value);
        if (!text.readWhole() || text.number() < 0 || text.number() > Integer.MAX_VALUE) {
            throw refused("its database must be a number from 0 on");
        }
        return (int) text.number();
    }

    private long bytes(String value) throws BadValueException {
        NumberText text = new NumberText(value);
        if (value.isEmpty() || !Character.isDigit(value.charAt(0)) || !text.readBytes() || text.number() < 0) {
            throw refused("'" + value + "' is no size; write 500mb or 2gb");
        }
        return text.number();
    }

    private EvictionPolicy policy(String value) throws BadValueException {
        for (EvictionPolicy each : EvictionPolicy.values()) {
            if (each.text().equalsIgnoreCase(value)) {
                return each;
            }
        }
        throw refused("its policy must be one of " + Arrays.stream(EvictionPolicy.values()).map(EvictionPolicy::text)
                .collect(Collectors.joining(", ")));
    }

    private BadValueException refused(String reason) {
        return new BadValueException("Memory group '" + name + "': " + reason);
    }
}
