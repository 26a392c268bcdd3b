package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.KeyMemory;
import io.granary.tools.cluster.KeyMemoryScan;
import io.granary.tools.cluster.NodeDatabase;
import io.granary.tools.cluster.Survey;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Shows the memory usage of a cluster's keys by prefix and by type, and its largest keys.
 *
 * @param problems the reasons why keys are missing
 */
record KeyMemoryReport(KeyMemory.Report sums, List<String> problems) {

    private static final int LARGEST_SHOWN = 10;

    static KeyMemoryReport measure(Survey survey, Access access) {
        KeyMemory memory = new KeyMemory();
        List<String> problems = KeyMemoryScan.run(survey, access, memory);
        return new KeyMemoryReport(memory.report(), problems);
    }

    void show(Screen screen) {
        problems.forEach(problem -> screen.warn("granary: keys were not measured at " + problem));
        if (sums.keys() > 0) {
            for (Table table : List.of(prefixes(), types(), largest())) {
                screen.print(table);
                screen.say("");
            }
        }
        screen.say("Measured " + Table.counted(sums.keys(), "key", "keys") + " with " + Table.size(sums.bytes())
                + (problems.isEmpty() ? "" : "; the result is incomplete"));
    }

    private Table prefixes() {
        Table table = new Table("memory", "share", "keys", "prefix");
        sums.prefixes().forEach(prefix -> table.row((prefix.exact() ? "" : "at least ") + Table.size(prefix.bytes()), share(prefix.bytes()),
                Table.grouped(prefix.keys()), "  ".repeat(prefix.depth()) + (prefix.name().length == 0 ? "none" : quoted(prefix.name()))));
        return table;
    }

    private Table types() {
        Table table = new Table("memory", "share", "keys", "type");
        sums.types().forEach(type -> table.row(Table.size(type.bytes()), share(type.bytes()), Table.grouped(type.keys()), type.type()));
        return table;
    }

    private Table largest() {
        Table table = new Table("memory", "type", "database", "largest keys");
        sums.largest().stream().limit(LARGEST_SHOWN).forEach(key -> table.row(Table.size(key.bytes()), key.type(),
                key.database().number() + (key.database().server() == NodeDatabase.NOT_STANDALONE ? ""
                        : " of standalone server " + key.database().server()), quoted(key.name())));
        return table;
    }

    private String share(long bytes) {
        return String.format(Locale.ROOT, "%.1f %%", 100.0 * bytes / Math.max(1, sums.bytes()));
    }

    private static String quoted(byte[] name) {
        return CliText.of(new Frame.Bulk(name));
    }

    Map<String, Object> facts() {
        return ImmutableMap.of(
                "keys", sums.keys(),
                "bytes", sums.bytes(),
                "problems", problems,
                "prefixes", sums.prefixes().stream().map(KeyMemoryReport::facts).toList(),
                "types", sums.types(),
                "largest", sums.largest().stream().limit(LARGEST_SHOWN).map(KeyMemoryReport::facts).toList());
    }

    private static Map<String, Object> facts(KeyMemory.Prefix prefix) {
        return ImmutableMap.of(
                "prefix", new String(prefix.name(), StandardCharsets.UTF_8),
                "depth", prefix.depth(),
                "keys", prefix.keys(),
                "bytes", prefix.bytes(),
                "exact", prefix.exact());
    }

    private static Map<String, Object> facts(KeyMemory.Key key) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("key", new String(key.name(), StandardCharsets.UTF_8));
        facts.put("type", key.type());
        if (key.database().server() != NodeDatabase.NOT_STANDALONE) {
            facts.put("standaloneServer", key.database().server());
        }
        facts.put("database", key.database().number());
        facts.put("bytes", key.bytes());
        return facts;
    }
}
