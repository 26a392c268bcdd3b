package io.granary.node.config;

import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Some directives of a configuration, as the node will read them. The launcher and the CLI use this, and have no parser of their own. */
public final class ConfigExcerpt {

    private ConfigExcerpt() {}

    /**
     * The wanted directives that the configuration sets, by name, with their values as CONFIG GET shows them. The excerpt of an invalid
     * configuration may be incomplete.
     */
    public static Map<String, String> of(ServerArguments arguments, ConfigInput input, Predicate<String> wanted) {
        Configuration configuration = Configuration.initial();
        // the names of included files are relative to dir
        ConfigReader reader = new ConfigReader(configuration, input, wanted.or("include"::equals).or("dir"::equals));
        try {
            reader.read(arguments);
        } catch (ConfigFileException _) {
            // the node reports the error when it starts
        }
        return reader.assigned().stream().filter(wanted)
                .collect(Collectors.toMap(name -> name, name -> Latin1.toUtf8(configuration.existing(name).raw())));
    }

    /** The same for a node that starts in the folder of its configuration file. */
    public static Map<String, String> of(Path file, Predicate<String> wanted) {
        String folder = String.valueOf(file.toAbsolutePath().getParent());
        return of(ServerArguments.of("--dir", folder, "--include", String.valueOf(file.getFileName())),
                new ConfigInput(InputStream.nullInputStream(), Map.of()), wanted);
    }
}
