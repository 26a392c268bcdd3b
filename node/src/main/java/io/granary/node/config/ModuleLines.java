package io.granary.node.config;

import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The lines for modules in the configuration files that come with Redis 8, Redis Stack and Valkey. Granary has most of these modules
 * built in. The files also load the others for users who never use them, so none of the lines keeps a node from starting.
 */
final class ModuleLines {

    /** Such as {@code rejson.so}, {@code redisearch.so} and {@code libvalkey_bloom.so}. */
    private static final Pattern BUILT_IN =
            Pattern.compile("(?:lib)?(?:re|redis?|redis[-_]|valkey[-_]?)?(json|search|bloom|vset|timeseries|tls|lua)(?:[.].*)?");

    private static final Pattern BUNDLED = Pattern.compile("(lib)?redis(gears|graph|compat)([.].*)?");

    /** Redis writes a dash after the name of the module, and Valkey a dot. */
    private static final Pattern SETTING = Pattern.compile("(search|json|bf|cf|ts|redisgears_2)[-.].+");

    private final Configuration configuration;

    ModuleLines(Configuration configuration) {
        this.configuration = configuration;
    }

    /**
     * Reads the arguments of {@code loadmodule}: a file, and the options of its module.
     *
     * @return the directives that the options stand for, with their values
     */
    Map<String, String> load(String path, List<String> words) throws BadValueException {
        String file = Latin1.lower(path.substring(path.lastIndexOf('/') + 1));
        if (BUNDLED.matcher(file).matches()) {
            configuration.noteWithoutEffect("loadmodule " + file);
            return Map.of();
        }
        Matcher module = BUILT_IN.matcher(file);
        if (!module.matches()) {
            throw new BadValueException(
                    "modules are not supported. JSON, search, time series, Bloom filters, vector sets and TLS are built in");
        }
        ModuleOptions options = ModuleOptions.of(module.group(1), words);
        if (!options.complete()) {
            // the log does not name them, because they may contain a password
            configuration.noteWithoutEffect((options.directives().isEmpty() ? "the" : "some") + " options of loadmodule " + file);
        }
        return options.directives();
    }

    /** Reads a line whose name is not in the table of directives. Returns false if it is no setting of a module. */
    boolean set(String name, List<String> values) throws BadValueException {
        if (!isSetting(name)) {
            return false;
        }
        if (values.isEmpty()) {
            throw new BadValueException("Module config specified without value");
        }
        if (!SETTING.matcher(name).matches()) {
            throw new BadValueException("modules are not supported");
        }
        configuration.noteWithoutEffect(name);
        return true;
    }

    /** Whether a name is that of a setting of any module. */
    static boolean isSetting(String name) {
        return SETTING.matcher(name).matches() || name.indexOf('.') >= 0;
    }
}
