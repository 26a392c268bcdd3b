package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Survey;
import io.granary.tools.dashboard.SlowCommands;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Shows the slowest commands of a cluster. */
record SlowCommandReport(SlowCommands slow) {

    private static final int SHOWN = 25;

    static SlowCommandReport read(Survey survey, Access access) {
        return new SlowCommandReport(SlowCommands.read(survey, access));
    }

    private List<SlowCommands.Entry> slowest() {
        return slow.entries().stream().limit(SHOWN).toList();
    }

    void show(Screen screen) {
        slow.problems().forEach(problem -> screen.warn("granary: no slow log of " + problem));
        if (slow.entries().isEmpty()) {
            screen.say("No slow commands were found");
            return;
        }
        Table table = new Table("duration", "time", "node", "client", "command");
        slowest().forEach(entry -> table.row(String.format(Locale.ROOT, "%,.1f ms", entry.usec() / 1e3),
                Instant.ofEpochSecond(entry.atSeconds()).toString(), entry.node(), entry.client(), entry.command()));
        screen.print(table);
    }

    Map<String, Object> facts() {
        return ImmutableMap.of("slowest", slowest(), "problems", slow.problems());
    }
}
