package io.granary.tools.granary;

import io.granary.node.config.Promise;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option {@code --promise} of the subcommands that create a cluster. */
final class PromiseOption {

    @Option(names = "--promise", arity = "0..1", paramLabel = "PROMISE", converter = Word.class, preprocessor = BareMeansOn.class,
            description = "on, zones or off, as with `granary promise`; on does not weaken zones (default: as the nodes are configured, "
                    + "else on)")
    private @Nullable Promise chosen;

    /** Null if the user leaves the choice to the nodes. */
    @Nullable Promise chosen() {
        return chosen;
    }

    /** The promise with this name, if users may choose it. */
    static Optional<Promise> named(String word) {
        return Promise.of(word).filter(promise -> promise != Promise.PREPARING);
    }

    static final class Word implements ITypeConverter<Promise> {

        @Override
        public Promise convert(String word) {
            return named(word).orElseThrow(() -> new TypeConversionException("expected on, zones or off"));
        }
    }

    /** Supplies the value if the next argument is another option or the address of a node. */
    static final class BareMeansOn implements IParameterPreprocessor {

        @Override
        public boolean preprocess(Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            if (words.isEmpty() || !words.peek().matches("\\p{Alpha}+")) {
                words.push(Promise.ON.word());
            }
            return false;
        }
    }
}
