package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.slots.SlotSet;
import io.granary.tools.compare.Comparison;
import io.granary.tools.compare.NamedKeys;
import io.granary.tools.compare.Plan.Gap;
import java.util.Map;

/**
 * The result of {@code granary compare}, for people and for programs.
 *
 * @param sides what was compared, as the subject of a sentence
 */
record ComparisonReport(Comparison comparison, String sides) {

    private static final int SHOWN_CHARS = 200;

    /** Prints the result, and returns the exit code. */
    int tell(Screen screen) {
        SlotSet differing = comparison.differing().slots();
        SlotSet alone = comparison.plan().withoutReplica();
        boolean complete = comparison.gaps().isEmpty() && comparison.undecided().slots().isEmpty();
        list(screen, screen.bad("differs"), comparison.differing());
        list(screen, screen.doubtful("not compared"), comparison.undecided());
        for (Gap gap : comparison.gaps()) {
            String slots = gap.slots().isEmpty() ? "" : "slots " + shortened(gap.slots().toString()) + ": ";
            screen.say(screen.doubtful("not compared") + "  " + slots + gap.reason());
        }
        if (!alone.isEmpty()) {
            screen.say(Table.counted(alone.size(), "slot has", "slots have") + " no replica to compare");
        }
        String keys = Table.counted(comparison.keys(), "key", "keys") + " compared";
        if (!differing.isEmpty()) {
            screen.say(screen.bad(sides + " differ in " + Table.counted(differing.size(), "slot", "slots")) + ": " + keys);
        } else {
            screen.say((complete ? screen.good(sides + " are equal") : screen.doubtful("The comparison is incomplete")) + ": " + keys);
        }
        screen.print(facts(complete));
        return !differing.isEmpty() ? ExitCode.UNHEALTHY : complete ? ExitCode.OK : ExitCode.FAILED;
    }

    private static void list(Screen screen, String label, NamedKeys keys) {
        keys.entries().forEach(entry -> screen.say(label + "  \"" + shortened(entry.key().escaped()) + "\" (database "
                + entry.key().place() + ", slot " + entry.key().slot() + "): " + reason(entry)));
        if (keys.hasMore()) {
            screen.say(label + "  further keys; a higher --limit names them");
        }
    }

    private static String reason(NamedKeys.Entry entry) {
        return switch (entry.verdict()) {
            case MISSING -> entry.copy() + " lacks this key of " + entry.source();
            case EXTRA -> entry.copy() + " has this key, but " + entry.source() + " does not";
            case TYPE, VALUE, LIFETIME -> entry.copy() + " has another " + entry.verdict().text() + " than " + entry.source();
            case LARGE_VALUE -> "the value is larger than --largest-mb at " + entry.source() + " or " + entry.copy();
            case LONG_NAME -> "the name is too long";
            case EQUAL -> throw new IllegalStateException("an equal key is not named");
        };
    }

    private static String shortened(String text) {
        return text.length() > SHOWN_CHARS ? text.substring(0, SHOWN_CHARS) + "..." : text;
    }

    private Map<String, Object> facts(boolean complete) {
        return ImmutableMap.of(
                "ok", complete && comparison.differing().slots().isEmpty(),
                "complete", complete,
                "keys", comparison.keys(),
                "differing", facts(comparison.differing()),
                "undecided", facts(comparison.undecided()),
                "gaps", comparison.gaps().stream().map(ComparisonReport::facts).toList(),
                "withoutReplica", comparison.plan().withoutReplica().toString());
    }

    private static Map<String, Object> facts(Gap gap) {
        return ImmutableMap.of("slots", gap.slots().toString(), "reason", gap.reason());
    }

    private static Map<String, Object> facts(NamedKeys keys) {
        return ImmutableMap.of(
                "keys", keys.entries().stream().map(ComparisonReport::facts).toList(),
                "more", keys.hasMore(),
                "slots", keys.slots().toString());
    }

    private static Map<String, Object> facts(NamedKeys.Entry entry) {
        return ImmutableMap.of(
                "key", entry.key().escaped(),
                "database", entry.key().place(),
                "slot", entry.key().slot(),
                "kind", entry.verdict().text(),
                "source", entry.source().toString(),
                "copy", entry.copy().toString());
    }
}
