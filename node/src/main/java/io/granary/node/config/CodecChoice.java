package io.granary.node.config;

import io.granary.persistence.codec.Codec;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The syntax of a directive that names a codec. It refuses a codec whose library does not load on this machine.
 *
 * @param meaning the codec of each word, or null
 */
record CodecChoice(OneOf words, Function<String, @Nullable Codec> meaning) implements ValueSyntax {

    @Override
    public String parse(List<String> given, String current) throws BadValueException {
        String known = words.canonical(given.getFirst());
        // Redis has a switch here, whose refusal clients may expect
        String word = known != null ? known : YesNo.SYNTAX.parse(given, current);
        Codec codec = meaning.apply(word);
        String reason = codec == null ? null : codec.unavailable();
        if (reason != null) {
            throw new BadValueException(reason);
        }
        return word;
    }

    @Override
    public Setting setting(Directive directive) {
        return words.setting(directive);
    }

    @Override
    public Type type() {
        return words.type();
    }

    @Override
    public String shape() {
        return words.shape();
    }

    @Override
    public String hint() {
        return "the values are " + shape();
    }
}
