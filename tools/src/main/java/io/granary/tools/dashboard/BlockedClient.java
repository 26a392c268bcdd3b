package io.granary.tools.dashboard;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A client that waits in a command such as BLPOP.
 *
 * @param name the name that the client has given itself
 * @param seconds since its command
 */
record BlockedClient(String address, String name, String command, long seconds) {

    private static final char BLOCKED = 'b';
    private static final int SHOWN = 20;

    /** The blocked clients in a reply to CLIENT LIST, at most {@link #SHOWN}. */
    static List<BlockedClient> all(String list) {
        return list.lines().map(BlockedClient::fields).filter(fields -> fields.getOrDefault("flags", "").indexOf(BLOCKED) >= 0)
                .limit(SHOWN).map(fields -> new BlockedClient(fields.getOrDefault("addr", ""), fields.getOrDefault("name", ""),
                        fields.getOrDefault("cmd", ""), Long.parseLong(fields.getOrDefault("idle", "0")))).toList();
    }

    private static Map<String, String> fields(String line) {
        return Arrays.stream(line.split(" ")).map(field -> field.split("=", 2)).filter(field -> field.length == 2)
                .collect(Collectors.toMap(field -> field[0], field -> field[1], (first, _) -> first));
    }
}
