package io.granary.slots.roster;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.slots.memory.MemoryExhaustedException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The clients that have registered for each name, in the order of their arrival. A client is a number that the caller
 * chooses. An <i>entry</i> is the cell for one client and one name. Finding, adding and removing it take constant time.
 *
 * <p>Most names have one client. So the name leads to its first entry, and only the others are in a table of their own.
 */
public final class Roster {

    private static final int NAME = CellTable.HEADER_BYTES + Integer.BYTES;
    private static final int CLIENT = NAME + Long.BYTES;
    private static final int LINKS = CLIENT + Long.BYTES;
    private static final CellRing OF_NAME = new CellRing(LINKS);

    /** The position of the caller's fields in an entry. */
    public static final int FIELDS = LINKS + CellRing.BYTES;

    /** The first field in the cell of a name. */
    private static final int FIRST_ENTRY = NameTable.FIELDS;

    private final TableMemory memory;
    private final NameTable names;
    private final CellTable laterEntries;

    public Roster(TableMemory memory) {
        this(memory, 0);
    }

    /** @param sharedBytes the size of the {@link #sharedFields}; a multiple of 8 */
    public Roster(TableMemory memory, int sharedBytes) {
        this.memory = memory;
        names = new NameTable(memory, FIRST_ENTRY + Long.BYTES + sharedBytes);
        laterEntries = new CellTable(memory);
    }

    /** The number of names. */
    public int size() {
        return names.size();
    }

    public boolean isEmpty() {
        return names.size() == 0;
    }

    /** The first entry of a name, or {@link TableMemory#NONE}. */
    public long first(Name name) {
        long cell = names.find(name);
        return cell == NONE ? NONE : memory.getLong(cell + FIRST_ENTRY);
    }

    /** The next entry of the same name, or {@link TableMemory#NONE}. */
    public long next(long entry) {
        return OF_NAME.next(memory, memory.getLong(nameCell(entry) + FIRST_ENTRY), entry);
    }

    /** Whether no other client has the name of this entry. */
    public boolean isAlone(long entry) {
        return OF_NAME.next(memory, entry, entry) == NONE;
    }

    /** The entry of a client, or {@link TableMemory#NONE}. */
    public long find(Name name, long client) {
        long first = first(name);
        if (first == NONE || client(first) == client) {
            return first;
        }
        long cell = nameCell(first);
        long entry = laterEntries.first(memory.hash(cell, client));
        while (entry != NONE && (nameCell(entry) != cell || client(entry) != client)) {
            entry = laterEntries.next(entry);
        }
        return entry;
    }

    /**
     * Allocates and adds an entry that does not exist yet. If there is no memory, it throws and changes nothing.
     *
     * @param fieldsEnd the position after the caller's fields, whose content is undefined
     */
    public long add(Name name, long client, int fieldsEnd) {
        long entry = memory.allocate(fieldsEnd);
        long cell;
        try {
            cell = names.findOrAdd(name);
        } catch (MemoryExhaustedException full) {
            memory.free(entry);
            throw full;
        }
        memory.setLong(entry + NAME, cell);
        memory.setLong(entry + CLIENT, client);
        long first = OF_NAME.add(memory, memory.getLong(cell + FIRST_ENTRY), entry);
        memory.setLong(cell + FIRST_ENTRY, first);
        if (first != entry) {
            laterEntries.add(entry, memory.hash(cell, client));
        }
        return entry;
    }

    /** Removes an entry. The caller frees it. */
    public void remove(long entry) {
        long cell = nameCell(entry);
        long oldFirst = memory.getLong(cell + FIRST_ENTRY);
        long first = OF_NAME.remove(memory, oldFirst, entry);
        if (first == NONE) {
            names.remove(cell);
        } else {
            memory.setLong(cell + FIRST_ENTRY, first);
            laterEntries.remove(entry == oldFirst ? first : entry);
        }
    }

    public long client(long entry) {
        return memory.getLong(entry + CLIENT);
    }

    /** A copy of an entry's name. */
    public Name name(long entry) {
        return names.name(nameCell(entry));
    }

    /** The position of an entry's name in {@link TableMemory#segment}. */
    public long nameAddress(long entry) {
        return names.nameAddress(nameCell(entry));
    }

    public int nameLength(long entry) {
        return names.nameLength(nameCell(entry));
    }

    /** The address of the caller's fields that all entries of a name share. They are zero for a new name. */
    public long sharedFields(long entry) {
        return nameCell(entry) + FIRST_ENTRY + Long.BYTES;
    }

    private long nameCell(long entry) {
        return memory.getLong(entry + NAME);
    }

    /** Visits all names. The visitor may remove entries. */
    public void forEachName(Consumer<Name> visitor) {
        List<Name> bucket = new ArrayList<>();
        int cursor = 0;
        do {
            cursor = names.scan(cursor, cell -> bucket.add(names.name(cell)));
            bucket.forEach(visitor);
            bucket.clear();
        } while (cursor != 0);
    }
}
