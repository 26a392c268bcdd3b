package io.granary.tools.granary;

import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The memory groups of a cluster: the sums of all primaries. */
final class MemoryGroupReport {

    private static final String FIELD = "memory_group_";

    private MemoryGroupReport() {}

    /** The groups of a node, by their names, as numbers and words. */
    static Map<String, Map<String, Object>> of(InfoText info) {
        Map<String, Map<String, Object>> groups = new LinkedHashMap<>();
        info.fields().forEach((field, value) -> {
            if (field.startsWith(FIELD)) {
                Map<String, Object> facts = new LinkedHashMap<>();
                for (String part : value.split(",")) {
                    String[] pair = part.split("=", 2);
                    facts.put(pair[0], pair[1].chars().allMatch(Character::isDigit) ? Long.valueOf(pair[1]) : pair[1]);
                }
                groups.put(field.substring(FIELD.length()), facts);
            }
        });
        return groups;
    }

    /** The table of all groups, if there are any. */
    static Optional<Table> table(Survey survey) {
        Map<String, Map<String, Object>> sums = new LinkedHashMap<>();
        survey.primaries().stream().map(NodeReport::info)
                .forEach(info -> of(info).forEach((name, facts) -> sums.merge(name, facts, MemoryGroupReport::sum)));
        Table table = new Table("memory group", "keys", "memory", "limit", "policy", "evicted", "refused");
        sums.forEach((name, facts) -> table.row(name, count(facts, "keys"), size(facts, "bytes"), size(facts, "limit"),
                String.valueOf(facts.get("policy")), count(facts, "evicted"), count(facts, "refused")));
        return sums.isEmpty() ? Optional.empty() : Optional.of(table);
    }

    private static Map<String, Object> sum(Map<String, Object> some, Map<String, Object> others) {
        Map<String, Object> sum = new LinkedHashMap<>(some);
        others.forEach((name, value) -> sum.merge(name, value, (one, other) ->
                one instanceof Long first && other instanceof Long second ? Long.valueOf(first + second) : one));
        return sum;
    }

    private static String count(Map<String, Object> facts, String name) {
        return Table.grouped(number(facts, name));
    }

    private static long number(Map<String, Object> facts, String name) {
        return facts.get(name) instanceof Long number ? number : 0;
    }

    private static String size(Map<String, Object> facts, String name) {
        long bytes = number(facts, name);
        return bytes == 0 && name.equals("limit") ? "-" : Table.size(bytes);
    }
}
