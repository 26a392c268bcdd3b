package io.granary.node.info;

import static io.granary.node.client.ReplyFields.field;

import io.granary.resp.ReplyWriter;
import java.util.List;

/**
 * A module of Redis whose commands Granary has itself. Clients and tools look for its name before they use these commands.
 *
 * @param version as Redis shows it: 20600 is 2.6.0
 */
public record BuiltInModule(String name, int version) {

    /** In the order in which replies list them. */
    public static final List<BuiltInModule> ALL =
            List.of(
                    new BuiltInModule("ReJSON", 20_600), new BuiltInModule("bf", 20_600), new BuiltInModule("search", 21_020),
                    new BuiltInModule("timeseries", 81_000),
            new BuiltInModule("vectorset", 1));

    /** Writes all modules, for the replies of MODULE LIST and HELLO. */
    public static void list(ReplyWriter reply) {
        reply.array(ALL.size());
        for (BuiltInModule module : ALL) {
            reply.map(4);
            field(reply, "name", module.name());
            field(reply, "ver", module.version());
            field(reply, "path", "");
            reply.bulk("args");
            reply.array(0);
        }
    }
}
