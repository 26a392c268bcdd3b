package io.granary.node.features.following.link;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the fields of one JSON object for Jackson's generator. A field whose value is null is left out. The text is ASCII. */
public final class Json {

    private interface Field {
        void write(JsonGenerator out) throws IOException;
    }

    private final List<Field> fields = new ArrayList<>();

    public Json put(String name, @Nullable String value) {
        return value == null ? this : add(out -> out.writeStringField(name, value));
    }

    public Json put(String name, long value) {
        return add(out -> out.writeNumberField(name, value));
    }

    public Json put(String name, boolean value) {
        return add(out -> out.writeBooleanField(name, value));
    }

    /** Adds an array of encoded objects. */
    public Json put(String name, List<String> objects) {
        return putEncoded(name, "[" + String.join(",", objects) + "]");
    }

    public Json putObject(String name, @Nullable Json object) {
        return object == null ? this : putEncoded(name, object.toString());
    }

    /** Adds an array of strings. */
    public Json putTexts(String name, List<String> texts) {
        String[] array = texts.toArray(String[]::new);
        return add(out -> {
            out.writeFieldName(name);
            out.writeArray(array, 0, array.length);
        });
    }

    private Json putEncoded(String name, String encoded) {
        return add(out -> {
            out.writeFieldName(name);
            out.writeRawValue(encoded);
        });
    }

    private Json add(Field field) {
        fields.add(field);
        return this;
    }

    @Override
    public String toString() {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build().createGenerator(text)) {
            out.writeStartObject();
            for (Field field : fields) {
                field.write(out);
            }
            out.writeEndObject();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return text.toString();
    }
}
