package io.granary.node.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** An entry of the reply to PROBLEMS, as a client reads it. */
public record Reported(String code, String effect, long sinceMs, String slots, List<String> nodes, String cause) {

    public static List<Reported> by(int port) {
        try (Connection wire = Connection.raw(port)) {
            return by(wire);
        }
    }

    public static List<Reported> by(Connection wire) {
        return in(wire.request("PROBLEMS").frame());
    }

    public static List<Reported> in(Frame reply) {
        assertThat(reply).isInstanceOf(Frame.Array.class);
        return reply.items().stream().map(Reported::of).toList();
    }

    /** Waits until the node reports a problem, and returns it. */
    public static Reported await(Supplier<List<Reported>> list, ProblemCode code, Effect effect) {
        return Awaitility.await().atMost(Duration.ofSeconds(30))
                .until(list::get, all -> all.stream().anyMatch(each -> each.is(code, effect)))
                .stream().filter(each -> each.is(code, effect)).findFirst().orElseThrow();
    }

    private boolean is(ProblemCode wanted, Effect suffered) {
        return code.equals(wanted.label()) && effect.equals(suffered.label());
    }

    private static Reported of(Frame entry) {
        Map<String, Frame> fields = new HashMap<>();
        for (int i = 0; i < entry.items().size(); i += 2) {
            fields.put(entry.items().get(i).text(), entry.items().get(i + 1));
        }
        assertThat(fields).containsOnlyKeys("code", "effect", "since", "slots", "nodes", "cause", "advice", "facts");
        return new Reported(
                fields.get("code").text(), fields.get("effect").text(), Long.parseLong(fields.get("since").text()),
                fields.get("slots").text(), fields.get("nodes").items().stream().map(Frame::text).toList(), fields.get("cause").text());
    }
}
