package io.granary.node.config;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The lines for modules in the configuration files that come with Redis 8, Redis Stack and Valkey. Granary has most of these modules
 * built in. The files also load the others for users who never use them, so none of the lines keeps a node from starting.
 */
final class ModuleLines {

    /** Such as {@code rejson.so}, {@code redisearch.so} and {@code libvalkey_bloom.so}. */
    private static final Pattern BUILT_IN = Pattern.compile("(lib)?(re|redis?|valkey[-_]?)?(json|search|bloom|vset|timeseries)([.].*)?");

    private static final Pattern BUNDLED = Pattern.compile("redis(gears|compat)([.].*)?");

    /** Redis writes a dash after the name of the module, and Valkey a dot. */
    private static final Pattern SETTING = Pattern.compile("(search|json|bf|cf|ts)[-.].+");

    private final Configuration configuration;

    ModuleLines(Configuration configuration) {
        this.configuration = configuration;
    }

    /** Reads the arguments of {@code loadmodule}: a file, and the options of its module. Returns false if they are missing. */
    boolean load(List<String> values) throws BadValueException {
        if (values.isEmpty()) {
            return false;
        }
        String file = Latin1.lower(values.getFirst().substring(values.getFirst().lastIndexOf('/') + 1));
        if (BUNDLED.matcher(file).matches()) {
            configuration.noteWithoutEffect("loadmodule " + file);
        } else if (!BUILT_IN.matcher(file).matches()) {
            throw new BadValueException("modules are not supported. JSON, search, time series, Bloom filters and vector sets are built in");
        } else if (values.size() > 1) {
            configuration.noteWithoutEffect("the options of loadmodule " + file);
        }
        return true;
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
