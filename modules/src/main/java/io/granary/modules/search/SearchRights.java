package io.granary.modules.search;

import io.granary.modules.search.schema.Definition;
import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;

/**
 * The permissions for indexes and dictionaries. An index, with its aliases and synonyms, needs permission for all keys that it can cover,
 * so no total or statistic depends on a key that the user may not read. The name of a dictionary counts as a key.
 */
public final class SearchRights {

    private static final String INDEX = "the keys of the index";
    private static final String DICTIONARY = "a dictionary";

    private SearchRights() {}

    /** Whether the filter has all keys that the index can cover. An index of {@code PREFIX 0} belongs to the users with all keys. */
    public static boolean covers(NameFilter keys, Definition index) {
        return keys.isAll() || (!index.prefixes().isEmpty() && index.prefixes().stream().allMatch(keys::matchesAllWith));
    }

    public static void requireRead(KeyRights rights, Definition index) {
        require(rights, rights.queryableKeys(), index);
    }

    public static void requireChange(KeyRights rights, Definition index) {
        requireRead(rights, index);
        require(rights, rights.writableKeys(), index);
    }

    /** A new index changes nothing that other users have, unless it is TEMPORARY and so deletes its keys. */
    public static void requireCreate(KeyRights rights, Definition index) {
        if (index.idleSecondsMax() > 0) {
            requireChange(rights, index);
        } else {
            requireRead(rights, index);
        }
    }

    private static void require(KeyRights rights, NameFilter keys, Definition index) {
        if (!covers(keys, index)) {
            throw rights.denied(index.name(), INDEX);
        }
    }

    /** Returns the name of a dictionary if the user may read it. */
    public static String readableDictionary(KeyRights rights, String name) {
        return dictionary(rights, rights.queryableKeys(), name);
    }

    /** Returns the name of a dictionary if the user may change it. */
    public static String writableDictionary(KeyRights rights, String name) {
        return dictionary(rights, rights.writableKeys(), name);
    }

    private static String dictionary(KeyRights rights, NameFilter names, String name) {
        if (!names.matches(name)) {
            throw rights.denied(name, DICTIONARY);
        }
        return name;
    }
}
