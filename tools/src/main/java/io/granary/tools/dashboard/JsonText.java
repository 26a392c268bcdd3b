package io.granary.tools.dashboard;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;

/** Indents JSON for people, without any change of its numbers. */
final class JsonText {

    /** Deep nesting can multiply the length by a thousand. */
    private static final int CHARACTERS_MAX = 8 << 20;

    private static final JsonFactory FACTORY = new JsonFactory();
    private static final DefaultIndenter LINES = new DefaultIndenter("  ", "\n");
    private static final DefaultPrettyPrinter STYLE = new DefaultPrettyPrinter(Separators.createDefaultInstance()
            .withObjectFieldValueSpacing(Separators.Spacing.AFTER).withObjectEmptySeparator("").withArrayEmptySeparator(""))
            .withObjectIndenter(LINES).withArrayIndenter(LINES);

    private JsonText() {}

    /** The text with a line for each element, if it is a JSON object or array; any other text stays as it is. */
    static String indented(String text) {
        StringWriter out = new StringWriter();
        try (JsonParser parser = FACTORY.createParser(text);
                JsonGenerator generator = FACTORY.createGenerator(out).setPrettyPrinter(STYLE.createInstance())) {
            JsonToken first = parser.nextToken();
            if (first == null || !first.isStructStart()) {
                return text;
            }
            generator.copyCurrentEvent(parser);
            while (!parser.getParsingContext().inRoot()) {
                if (out.getBuffer().length() > CHARACTERS_MAX) {
                    return text;
                }
                if (parser.nextToken().isNumeric()) {
                    generator.writeNumber(parser.getText());
                } else {
                    generator.copyCurrentEvent(parser);
                }
            }
            generator.flush();
            return parser.nextToken() == null ? out.toString() : text;
        } catch (IOException _) {
            return text;
        }
    }
}
