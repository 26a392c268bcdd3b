package io.granary.modules.search.rows;

import io.granary.modules.json.JsonReply;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.TextParser;
import io.granary.modules.search.expression.Value;
import io.granary.resp.ReplyWriter;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/** FORMAT EXPAND: writes numbers and JSON as values of RESP3. */
public final class ExpandedValues {
    private ExpandedValues() {}

    public static void write(ReplyWriter reply, Value value) {
        switch (value) {
            case Value.Number(double number) when (long) number == number -> reply.integer((long) number);
            case Value.Number(double number) -> reply.dbl(number);
            case Value.Json(String text, Value _) -> {
                try (NativeBytes parsed = new NativeBytes(); Arena arena = new GatedArena()) {
                    TextParser.parse(arena.allocateFrom(text, StandardCharsets.ISO_8859_1), 0, text.length(), true,
                            new DocumentBuilder(parsed));
                    JsonReply.expanded(reply, new Document().at(parsed), 0);
                }
            }
            default -> reply.bulk(value.text());
        }
    }
}
