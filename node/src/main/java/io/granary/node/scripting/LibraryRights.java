package io.granary.node.scripting;

import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;

/**
 * The permissions for function libraries. A library counts as a key with its name. Because that name cannot contain a colon, the name
 * followed by a colon counts too: {@code ~shop:*} grants the library {@code shop}.
 */
final class LibraryRights {

    private LibraryRights() {}

    static boolean covers(NameFilter keys, String name) {
        return keys.matches(name) || keys.matches(name + ':');
    }

    static void requireChange(KeyRights rights, String library) {
        if (!covers(rights.writableKeys(), library)) {
            throw rights.denied(library, "a library");
        }
    }

    /**
     * Also checks the names of the functions, which all libraries share. Otherwise a user could register a name that another one is going
     * to call, and the code would run with that caller's permissions.
     */
    static void requireLoad(KeyRights rights, FunctionLibrary library) {
        requireChange(rights, library.name());
        NameFilter writable = rights.writableKeys();
        String prefix = library.name() + '_';
        for (String function : library.functions().keySet()) {
            if (!function.startsWith(prefix) && !covers(writable, function)) {
                throw rights.denied(function, "a function whose name does not start with " + prefix);
            }
        }
    }

    static void requireAll(KeyRights rights) {
        if (!rights.writableKeys().isAll()) {
            throw rights.denied("*", "all libraries");
        }
    }
}
