package io.granary.modules.search.index;

import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Definition.Option;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.text.Synonyms;
import io.granary.modules.search.vector.SavedLinks;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.KeyFollower;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The search indexes of one store. A write only notes its key. {@link #catchUp} applies the notes before a search, so a search sees every
 * write before it, and bulk loads run at full speed. If there are too many notes, if keys are evicted, or if a search waits, each further
 * write applies some of them. So a search does not wait for ever while other clients write. If a write has only changed numbers, the
 * indexes take them a few writes later, without a note.
 *
 * <p>The definitions are data of the store ({@link Catalog}). When they change, here or on the primary, this class makes and drops indexes
 * accordingly. A new index reads all keys in steps, also before the next search.
 *
 * <p>At the memory limit, this work pauses, and searches fail. A new index is then abandoned: see {@link UnfitIndexes}. If far too
 * many notes pile up meanwhile, all indexes begin again.
 */
public final class Indexes implements KeyFollower {

    /** The notes that a writer applies beyond the limit, or while a search waits. It adds one. */
    private static final int APPLIED_BY_WRITER = 2;
    /** The indexes that a writer checks for a sweep. The next writer goes on with the following ones. */
    private static final int CHECKED_BY_WRITER = 4;
    /** The notes of one step: less than a millisecond for usual documents. */
    private static final int NOTES_OF_A_STEP = 32;
    /** Enough memory to index the most notes that may wait, if each is a large vector. */
    private static final long ROOM_FOR_NOTES_BYTES = 128 << 20;

    private final IndexedKeys keys;
    private final NavigableMap<String, Index> indexes = new TreeMap<>();
    private Map<String, String> aliases = Map.of();
    private volatile boolean haveTemporary;
    private volatile int count;
    private volatile List<String> unfitNames = List.of();
    private boolean definitionsChanged = true;

    private final FirstScans scans;
    private final UnfitIndexes unfit = new UnfitIndexes();
    private final Replacement replacement = new Replacement(indexes);
    private final Sweeps sweeps = new Sweeps(indexes);
    private final IndexesByPrefix byPrefix = new IndexesByPrefix(indexes);
    private final ChangedKeys changes = new ChangedKeys(indexes, byPrefix, replacement);
    private final ChangedNumbers numbers = new ChangedNumbers();
    private final LatestChange latest = new LatestChange();
    private boolean searchWaits;
    /** The time of the latest search, for writers that apply notes. */
    private long nowMs;

    Indexes(IndexedKeys keys) {
        this.keys = keys;
        scans = new FirstScans(keys);
    }

    /** The indexes of a store; null if it has none. The caller holds the slot's lock. */
    public static @Nullable Indexes of(Keyspace keyspace, SlotStore store, long nowMs) {
        if (store.follower() instanceof Indexes known) {
            known.refresh(nowMs);
            return known;
        }
        String catalogKey = Catalog.key(keyspace, store);
        if (store.size() == 0 || store.find(catalogKey.getBytes(StandardCharsets.ISO_8859_1)) == SlotStore.NONE) {
            return null;
        }
        Indexes made = new Indexes(new KeysOfSlot(store, catalogKey));
        keyspace.events().follow();
        store.follower(made);
        made.refresh(nowMs);
        return made;
    }

    /** Makes and drops indexes as the definitions say now. */
    void refresh(long atMs) {
        nowMs = atMs;
        readDefinitions();
    }

    // -- definitions

    void definitionsHaveChanged() {
        definitionsChanged = true;
    }

    private void readDefinitions() {
        if (!definitionsChanged) {
            return;
        }
        definitionsChanged = false;
        changes.indexesHaveChanged();
        Catalog catalog = keys.catalog();
        aliases = catalog.aliases();
        for (Iterator<Index> each = indexes.values().iterator(); each.hasNext(); ) {
            Index index = each.next();
            if (!index.definition().equals(catalog.indexes().get(index.definition().name()))) {
                each.remove();
                forget(index);
                index.close();
            }
        }
        unfit.retain(catalog.indexes().keySet());
        listUnfit();
        for (Definition definition : catalog.indexes().values()) {
            if (!indexes.containsKey(definition.name())) {
                make(definition);
            }
        }
        count = indexes.size();
        latest.fullReads(FullReads.of(catalog.indexes().values()));
        haveTemporary = catalog.indexes().values().stream().anyMatch(definition -> definition.idleSecondsMax() > 0);
        indexes.forEach((name, index) -> index.words().synonyms(catalog.synonyms().getOrDefault(name, Synonyms.NONE)));
    }

    private void make(Definition definition) {
        try {
            Index index = Index.of(definition, keys);
            indexes.put(definition.name(), index);
            scans.add(index);
        } catch (CommandException _) {
            // a later version has written the definition, or a client
        } catch (MemoryExhaustedException _) {
            // the next search tries again
            definitionsChanged = true;
        }
    }

    /**
     * Applies SKIPINITIALSCAN to an index that a client has just created. An index that is made again, as after a restart, has to read all
     * keys, because they do not show when they were written.
     */
    public void created(String name) {
        Index index = indexes.get(name);
        if (index != null && index.definition().options().contains(Option.SKIPINITIALSCAN)) {
            scans.remove(index);
        }
    }

    /** The index with a name or an alias; null if there is none. */
    public @Nullable Index find(String name) {
        Index index = indexes.get(name);
        return index != null ? index : indexes.get(aliases.getOrDefault(name, name));
    }

    public Collection<Index> all() {
        return indexes.values();
    }

    /**
     * Which part of the keys that were there before an index it has read, approximately. It is 1 only if the index has read all of them.
     */
    public double scannedShare(Index index) {
        return index.isUnfit() ? 0 : scans.isDone(index) ? 1 : Math.min(0.99, (double) index.size() / keys.size());
    }

    /** Takes out an index whose definition was removed. The caller may still read it, and closes it. */
    public void release(Index index) {
        indexes.values().remove(index);
        forget(index);
        changes.indexesHaveChanged();
    }

    /** Ends the work on an index that was taken out. */
    private void forget(Index index) {
        scans.remove(index);
        sweeps.endOf(index);
        replacement.endOf(index);
    }

    /** The names of indexes by their aliases. */
    public Map<String, String> aliases() {
        return aliases;
    }

    // -- changes

    @Override
    public void changed(MemorySegment key, long offset, int length) {
        if (keys.isCatalog(key, offset, length)) {
            takeLatest(null);
            definitionsChanged = true;
            return;
        }
        for (Index index : byPrefix.candidates(key, offset, length)) {
            if (index.covers(key, offset, length)) {
                String name = Layouts.text(key, offset, length);
                if (latest.isOf(name)) {
                    latest.repeat();
                } else {
                    takeLatest(name);
                    latest.begin(name);
                }
                return;
            }
        }
        takeLatest(null);
    }

    /** The index loses the key at once, without a note, because its memory is needed. */
    @Override
    public void evicted(MemorySegment key, long offset, int length) {
        expectEvictions();
        if (length > Index.KEY_BYTES_MAX) {
            takeLatest(null);
            return;
        }
        String name = Layouts.text(key, offset, length);
        takeLatest(name);
        if (changes.contains(name) || replacement.isRunning()) {
            changed(key, offset, length);
            return;
        }
        for (Index index : byPrefix.candidates(key, offset, length)) {
            if (index.covers(key, offset, length)) {
                index.remove(name);
            }
        }
        helpToSweep();
    }

    /** Notes that keys are being evicted. What is left of former documents is then freed earlier. */
    void expectEvictions() {
        sweeps.expectEvictions(nowMs);
    }

    @Override
    public void fieldsChanged(String event, List<byte[]> fields) {
        latest.fieldsChanged(event, fields);
    }

    /**
     * Notes the latest change, unless only numbers have changed.
     *
     * @param changing the key that a command is changing now; null if there is none
     */
    private void takeLatest(@Nullable String changing) {
        String key = latest.take();
        if (key != null && latest.isInFull()) {
            note(key, true);
        } else if (key != null) {
            numbers.add(key);
            if (numbers.areFull()) {
                takeNumbers(changing);
            }
        }
    }

    /**
     * Gives the indexes the numbers that have changed, without notes: the keys are still in the processor's cache. The commands that have
     * changed them have ended.
     *
     * @param changing the key that a command is changing now; null if there is none. Its own change follows
     */
    private void takeNumbers(@Nullable String changing) {
        numbers.take(byPrefix, key -> {
            // what is noted is read later anyway
            if (!key.equals(changing) && !changes.contains(key) && !changes.updateNumbers(key, nowMs)) {
                note(key, false);
            }
        });
    }

    /** Reads the keys of some slots again, of which all were removed at once. */
    void lookAgain(BitSet slots) {
        indexes.values().forEach(index -> index.lookAgain(slots, nowMs));
    }

    /** @param inFull whether more than numbers may have changed */
    void note(String key, boolean inFull) {
        changes.add(key, inFull);
        try {
            // the last notes stay, because the command that has changed these keys may still be running
            for (int i = 0; i < APPLIED_BY_WRITER && changes.count() > NOTES_OF_A_STEP && writersApplyNotes(); i++) {
                changes.applyFirst(nowMs);
            }
        } catch (MemoryExhaustedException _) {
            // The write itself has succeeded. If this goes on, the next search begins with an empty index.
            if (changes.areFarTooMany()) {
                startOver();
            }
        }
        helpToSweep();
    }

    /**
     * While keys are evicted or memory is short, writers apply notes at once. Otherwise, many documents would later need memory together,
     * and push out other keys or find no room.
     */
    private boolean writersApplyNotes() {
        return searchWaits || changes.areTooMany() || sweeps.isMemoryFull(nowMs)
                || memory().fixedRoomBytes() < Math.min(ROOM_FOR_NOTES_BYTES, memory().pageBytes() / 2);
    }

    private void helpToSweep() {
        if (replacement.isTooLate()) {
            startOver();
        } else {
            sweep(index -> sweeps.isNeeded(index, nowMs), CHECKED_BY_WRITER);
        }
    }

    /** The number of keys that have changed since the indexes were brought up to date. */
    int notes() {
        return changes.count();
    }

    @Override
    public void emptied() {
        startOver();
    }

    /** Frees all indexes. The next search makes those that are still defined. */
    private void startOver() {
        replacement.end();
        sweeps.end();
        indexes.values().forEach(Index::close);
        indexes.clear();
        count = 0;
        unfit.retain(Set.of());
        listUnfit();
        scans.clear();
        changes.clear();
        numbers.clear();
        latest.take();
        definitionsChanged = true;
    }

    // -- before a search

    /** Whether an index still reads the keys that were there before it. */
    public boolean areNew() {
        return !scans.areDone();
    }

    /** As {@link #catchUp}, for a search that waits for it. */
    public boolean catchUpForSearch() {
        searchWaits = catchUp();
        return searchWaits;
    }

    /** Takes a step of the work that has to be done before a search. Returns whether there is more. */
    public boolean catchUp() {
        takeLatest(null);
        takeNumbers(null);
        retryUnfit();
        if (!scans.areDone()) {
            build();
            return true;
        }
        boolean applied = true;
        for (int i = 0; i < NOTES_OF_A_STEP && applied && changes.count() > 0; i++) {
            applied = changes.applyFirst(nowMs);
        }
        if (changes.count() > 0) {
            return true;
        }
        searchWaits = false;
        boolean more = false;
        for (Index index : indexes.values()) {
            more |= index.expire(nowMs);
        }
        return more;
    }

    private void build() {
        try {
            scans.step(nowMs, changes);
            unfit.buildAdvanced();
        } catch (MemoryExhaustedException full) {
            Index partial = scans.current();
            if (!IndexMemory.NO_ROOM.equals(full.getMessage()) || !unfit.abandons(partial, memory().fixedRoomBytes(), nowMs)) {
                throw full;
            }
            replaceByEmpty(partial).failures().outOfMemory();
            listUnfit();
        }
    }

    private void retryUnfit() {
        for (String name : unfitNames) {
            Index index = indexes.get(name);
            if (index != null && scans.areDone() && unfit.retries(name, memory().fixedRoomBytes())) {
                scans.add(replaceByEmpty(index));
                listUnfit();
            }
        }
    }

    private Index replaceByEmpty(Index index) {
        Index empty = Index.of(index.definition(), keys);
        empty.words().synonyms(index.words().synonyms());
        release(index);
        index.close();
        indexes.put(empty.definition().name(), empty);
        return empty;
    }

    private void listUnfit() {
        unfitNames = indexes.values().stream().filter(Index::isUnfit).map(index -> index.definition().name()).toList();
    }

    /** The names of the indexes that do not fit into the memory. Needs no lock. */
    public List<String> unfit() {
        return unfitNames;
    }

    private NativeMemory memory() {
        return keys.home().heap().memory();
    }

    /** The names of the temporary indexes that were not used for too long. */
    public List<String> forgotten() {
        return indexes.values().stream().filter(index -> index.definition().isForgotten(index.idleMs(nowMs)))
                .map(index -> index.definition().name()).toList();
    }

    /** The number of indexes that are made. Needs no lock. */
    public int count() {
        return count;
    }

    /** Whether an index is temporary. Needs no lock. */
    public boolean haveTemporary() {
        return haveTemporary;
    }

    // -- in idle time

    /**
     * Takes a step of the work that makes indexes faster or smaller: what is left of former documents is freed, new vectors get their
     * links, and an index that has lost most of its documents is replaced. Searches need not wait for it. Returns whether there is more.
     */
    public boolean tidy() {
        if (replacement.isRunning()) {
            return replacement.step(changes::contains, nowMs);
        }
        if (sweep(index -> sweeps.isNeeded(index, nowMs))) {
            return true;
        }
        for (Index index : indexes.values()) {
            if (index.improve()) {
                return true;
            }
        }
        // this also frees the rows of forgotten cursors
        indexes.values().forEach(index -> index.cursors().areClosed(nowMs));
        return scans.areDone() && replacement.begin(memory().fixedRoomBytes(), nowMs);
    }

    /**
     * Takes a step to free what is left of former documents, if an index needs it. Returns whether there is more to do.
     *
     * @param needed whether to begin with an index
     */
    boolean sweep(Predicate<Index> needed) {
        return sweep(needed, indexes.size());
    }

    private boolean sweep(Predicate<Index> needed, int checkedMax) {
        return scans.areDone() && !replacement.isRunning() && !changes.needSteps() && sweeps.step(needed, checkedMax, nowMs);
    }

    // -- links of vectors in a file

    /** Whether a new index has so many vectors that it should get their links from a file before {@link #tidy} makes them. */
    public boolean wantLinks() {
        return indexes.values().stream().map(Index::links).anyMatch(IndexLinks::areWanted);
    }

    /**
     * Lets new indexes take the links of their vectors from a file, in the next steps of {@link #tidy}.
     *
     * @param saved null if there is none
     * @param scope distinguishes these indexes from others in the file
     */
    public void restoreLinks(@Nullable SavedLinks saved, String scope) {
        indexes.values().stream().map(Index::links).filter(IndexLinks::areWanted).forEach(links -> links.restore(saved, scope));
    }

    /** Whether so many links have changed since they were saved that they should be saved again. */
    public boolean haveNewLinks() {
        return indexes.values().stream().map(Index::links).anyMatch(IndexLinks::haveChanged);
    }

    /** Whether an index still reads its keys, or takes links from a file. The file should not be replaced then. */
    public boolean areIncomplete() {
        return !scans.areDone() || indexes.values().stream().map(Index::links).anyMatch(links -> links.areWanted() || links.areArriving());
    }
}
