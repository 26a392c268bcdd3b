package io.granary.node.config;

import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.slots.keyspace.MemoryGroups;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The syntax of {@code memory-group}: the name of a group, and then what to set. Each line of a file adds a group, or changes only what
 * it names of a group that exists. CONFIG GET returns all groups in one value, with a semicolon between them.
 */
public final class MemoryGroupList extends ListedEntries<List<MemoryGroup>> {

    private static final int NAME_MAX = 64;

    MemoryGroupList() {
        super(List.of());
    }

    /** The groups of a value in force. */
    public static List<MemoryGroup> of(String value) {
        return new MemoryGroupList().inForce(value);
    }

    @Override
    List<String> texts(List<MemoryGroup> groups) {
        return groups.stream().map(MemoryGroupList::text).toList();
    }

    @Override
    List<MemoryGroup> read(List<String> words, List<MemoryGroup> before) throws BadValueException {
        List<MemoryGroup> groups = new ArrayList<>(before);
        for (List<String> entry : split(words)) {
            apply(entry, groups);
        }
        if (groups.stream().filter(group -> !group.name().equals(MemoryGroup.DEFAULT)).count() > MemoryGroups.NAMED_MAX) {
            throw new BadValueException("There can be at most " + MemoryGroups.NAMED_MAX + " memory groups");
        }
        return groups;
    }

    private static void apply(List<String> words, List<MemoryGroup> groups) throws BadValueException {
        String name = words.isEmpty() ? "" : words.getFirst();
        if (!name.matches("[A-Za-z0-9_-]{1," + NAME_MAX + "}")) {
            throw new BadValueException("The name of a memory group has 1 to 64 letters, digits, '-' and '_'");
        }
        int place = 0;
        while (place < groups.size() && !groups.get(place).name().equals(name)) {
            place++;
        }
        if (removes(words)) {
            if (place == groups.size()) {
                throw new BadValueException("There is no memory group '" + name + "'");
            }
            groups.remove(place);
            return;
        }
        if (place == groups.size()) {
            groups.add(new MemoryGroup(name, List.of(), -1, 0, 0, false, null));
        }
        MemoryGroupWords group = new MemoryGroupWords(groups.get(place));
        group.read(words.subList(1, words.size()));
        groups.set(place, group.complete());
    }

    private static String text(MemoryGroup group) {
        StringBuilder text = new StringBuilder(group.name());
        group.prefixes().forEach(prefix -> text.append(" pattern ").append(quoted(prefix + '*')));
        if (group.database() >= 0) {
            text.append(" database ").append(group.database());
        }
        if (group.limitBytes() > 0) {
            text.append(" limit ").append(NumberText.bytesInUnits(group.limitBytes()));
        }
        if (group.reserveBytes() > 0) {
            text.append(" reserve ").append(NumberText.bytesInUnits(group.reserveBytes()));
        }
        if (group.clusterWide()) {
            text.append(" cluster");
        }
        EvictionPolicy policy = group.policy();
        return (policy == null ? text : text.append(" policy ").append(policy.text())).toString();
    }

    @Override
    public String shape() {
        return "name, [pattern prefix*] [database number] [limit size] [reserve size] [cluster] [policy "
                + Arrays.stream(EvictionPolicy.values()).map(EvictionPolicy::text).collect(Collectors.joining("\\|")) + "]";
    }
}
