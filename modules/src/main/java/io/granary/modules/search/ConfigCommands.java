package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.ADMIN;

import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Glob;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** FT.CONFIG. Granary has no directives for search. It shows the defaults of Redis, and accepts to set them again. */
public final class ConfigCommands {

    private static final Map<String, String> VALUES = new LinkedHashMap<>();

    static {
        VALUES.put("TIMEOUT", "500");
        VALUES.put("ON_TIMEOUT", "return");
        VALUES.put("MINPREFIX", "2");
        VALUES.put("MAXEXPANSIONS", "200");
        VALUES.put("DEFAULT_DIALECT", "1");
    }

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.<SlotCall>container("FT.CONFIG"),
        Command.of("FT.CONFIG GET", "option:string", ConfigCommands::get)
                .doc("1.0.0", "O(1)", "Returns the values of search options.")
                .flags(ADMIN),
        Command.of("FT.CONFIG SET", "option:string value:string", ConfigCommands::set)
                .doc("1.0.0", "O(1)", "Accepts the value that a search option has.")
                .flags(ADMIN));

    private ConfigCommands() {}

    private static void get(SlotCall call) {
        Glob names = new Glob(SearchText.of(call.request(), 2).toUpperCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1), false);
        List<Map.Entry<String, String>> found = VALUES.entrySet().stream().filter(each -> {
            byte[] name = each.getKey().getBytes(StandardCharsets.ISO_8859_1);
            return names.matches(name, name.length);
        }).toList();
        boolean resp3 = call.reply().resp3();
        if (resp3) {
            call.reply().map(found.size());
        } else {
            call.reply().array(found.size());
        }
        for (Map.Entry<String, String> each : found) {
            if (!resp3) {
                call.reply().array(2);
            }
            call.reply().bulk(each.getKey());
            call.reply().bulk(each.getValue());
        }
    }

    private static void set(SlotCall call) {
        String value = VALUES.get(SearchText.of(call.request(), 2).toUpperCase(Locale.ROOT));
        if (value == null) {
            throw new CommandException("Invalid option");
        }
        if (!value.equalsIgnoreCase(SearchText.of(call.request(), 3))) {
            throw new CommandException("Not modifiable at runtime");
        }
        call.reply().ok();
    }
}
