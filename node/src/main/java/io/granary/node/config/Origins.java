package io.granary.node.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Which file has declared each setting, user and role at the start, and what the node has read from its files or written to them since. */
public final class Origins {

    /** Learns what the files contain now. */
    public interface Listener {

        /** All lines of users and roles, as words. */
        void aclLines(List<List<String>> lines);

        /**
         * CONFIG REWRITE has written a value.
         *
         * @param decisive false if an argument or an included file may override it at the next start
         */
        void rewritten(String setting, String value, boolean decisive);
    }

    private final List<Path> files = new ArrayList<>();
    private final Map<String, @Nullable Path> byName = new HashMap<>();
    private volatile @Nullable Listener listener;

    Origins() {}

    void read(Path file) {
        files.add(file);
    }

    void declared(String name, @Nullable Path file) {
        byName.put(name, file);
    }

    /** @param name that of a setting, or {@code user NAME}, or {@code role NAME} */
    public boolean isDeclared(String name) {
        return byName.containsKey(name);
    }

    /** The file with the last line for a name, or all files if there is no such line. Empty if the line is not in a file. */
    public List<Path> files(String name) {
        Path file = byName.get(name);
        return file != null ? List.of(file) : isDeclared(name) ? List.of() : List.copyOf(files);
    }

    public void listen(Listener newListener) {
        listener = newListener;
    }

    /** Notes all lines of users and roles that the node has read or written, as words. */
    public void aclLines(List<List<String>> lines) {
        Listener told = listener;
        if (told != null) {
            told.aclLines(lines);
        }
    }

    void rewritten(Path file, List<Setting> settings) {
        Listener told = listener;
        if (told != null) {
            for (Setting setting : settings) {
                told.rewritten(setting.name(), setting.raw(), !isDeclared(setting.name()) || file.equals(byName.get(setting.name())));
            }
        }
    }
}
