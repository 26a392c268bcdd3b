package io.granary.slots.keys;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** SORT and SORT_RO. */
public final class SortCommands {

    private static final String COMPLEXITY =
            "O(N+M*log(M)) where N is the number of elements in the list or set to sort, and M the number of returned elements. "
                    + "When the elements are not sorted, complexity is O(N).";
    private static final String OPTIONS =
            "key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA]";
    private static final KeySpec SOURCE = KeySpec.range(1, 0, 1, RO, ACCESS);
    private static final KeySpec PATTERNS = KeySpec.unknown(
            "For the optional BY/GET keyword. It is marked 'unknown' because the key names derive from the content of the key we "
                    + "sort", RO, ACCESS);
    private static final KeySpec TARGET = KeySpec.unknown(
            "For the optional STORE keyword. It is marked 'unknown' because the keyword can appear anywhere in the argument array",
            OW, UPDATE);

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GENERIC,
        Command.of("SORT", OPTIONS + " [STORE destination]", (SlotCall call) -> sort(call, true))
                .doc("1.0.0", COMPLEXITY, "Sorts the elements of a list, a set or a sorted set, and returns or stores them.")
                .flags(WRITE, DENYOOM)
                .keySpec(SOURCE)
                .keySpec(PATTERNS)
                .keySpec(TARGET)
                .keyFinder(SortCommands::keysOfSort)
                .categories(AclCategory.SET, AclCategory.SORTEDSET, AclCategory.LIST, AclCategory.DANGEROUS),
        Command.of("SORT_RO", OPTIONS, (SlotCall call) -> sort(call, false))
                .doc("7.0.0", COMPLEXITY, "Returns the sorted elements of a list, a set or a sorted set.")
                .flags(READONLY)
                .keySpec(SOURCE)
                .keySpec(PATTERNS)
                .keyFinder(SortCommands::keyOfSortRo)
                .categories(AclCategory.SET, AclCategory.SORTEDSET, AclCategory.LIST, AclCategory.DANGEROUS));

    private SortCommands() {}

    private static int keyOfSortRo(Request request, KeyVisitor visitor) {
        visitor.visit(1, KeyFlag.bits(RO, ACCESS));
        return 1;
    }

    /** Visits the source, and the key of the last STORE option. */
    private static int keysOfSort(Request request, KeyVisitor visitor) {
        int target = SortQuery.storeArg(request);
        int keys = keyOfSortRo(request, visitor);
        if (target > 0) {
            visitor.visit(target, KeyFlag.bits(OW, UPDATE));
            keys++;
        }
        return keys;
    }

    private static void sort(SlotCall call, boolean mayStore) {
        try (SortQuery query = new SortQuery(call, mayStore)) {
            query.run();
        }
    }
}
