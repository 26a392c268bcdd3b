package io.granary.slots.commands;

import io.granary.slots.array.ArrayCommands;
import io.granary.slots.array.ArrayRangeCommands;
import io.granary.slots.array.RingCommands;
import io.granary.slots.bitmap.BitCommands;
import io.granary.slots.bitmap.BitfieldCommands;
import io.granary.slots.bitmap.BitopCommand;
import io.granary.slots.bitmap.CompressedBitmapCommands;
import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.geo.GeoCommands;
import io.granary.slots.geo.GeoSearchCommands;
import io.granary.slots.hash.FieldExpiryCommands;
import io.granary.slots.hash.FieldOptionCommands;
import io.granary.slots.hash.HashCommands;
import io.granary.slots.hash.HashNumberCommands;
import io.granary.slots.hash.HashRandomCommands;
import io.granary.slots.hash.ReplacementHash;
import io.granary.slots.hyperloglog.HyperLogLogCommands;
import io.granary.slots.hyperloglog.HyperLogLogDebugCommands;
import io.granary.slots.keys.BlessCommands;
import io.granary.slots.keys.ExpiryCommands;
import io.granary.slots.keys.KeyCommands;
import io.granary.slots.keys.KeyspaceCommands;
import io.granary.slots.keys.LimitCommands;
import io.granary.slots.keys.ObjectCommands;
import io.granary.slots.keys.SortCommands;
import io.granary.slots.list.BlockingListCommands;
import io.granary.slots.list.ListCommands;
import io.granary.slots.list.ListElementCommands;
import io.granary.slots.list.MoveManyCommands;
import io.granary.slots.pathhash.PathCommands;
import io.granary.slots.pathhash.PathHashCommands;
import io.granary.slots.set.SetAlgebraCommands;
import io.granary.slots.set.SetCommands;
import io.granary.slots.set.SetExpiryCommands;
import io.granary.slots.set.SetRandomCommands;
import io.granary.slots.sortedset.BlockingSortedSetCommands;
import io.granary.slots.sortedset.SortedSetAlgebraCommands;
import io.granary.slots.sortedset.SortedSetCommands;
import io.granary.slots.sortedset.SortedSetExpiryCommands;
import io.granary.slots.sortedset.SortedSetMoveCommands;
import io.granary.slots.sortedset.SortedSetPopCommands;
import io.granary.slots.sortedset.SortedSetRandomCommands;
import io.granary.slots.sortedset.SortedSetRangeCommands;
import io.granary.slots.sortedset.SortedSetRankCommands;
import io.granary.slots.stream.ClaimCommands;
import io.granary.slots.stream.GroupCommands;
import io.granary.slots.stream.GroupReadCommand;
import io.granary.slots.stream.PendingCommands;
import io.granary.slots.stream.ProducerCommands;
import io.granary.slots.stream.ReadCommand;
import io.granary.slots.stream.ReferenceCommands;
import io.granary.slots.stream.ReleaseCommand;
import io.granary.slots.stream.StreamCommands;
import io.granary.slots.stream.StreamInfoCommands;
import io.granary.slots.string.ComparisonCommands;
import io.granary.slots.string.CounterCommands;
import io.granary.slots.string.IncrexCommand;
import io.granary.slots.string.LcsCommand;
import io.granary.slots.string.MsetexCommand;
import io.granary.slots.string.StringCommands;
import io.granary.slots.string.StringRangeCommands;
import java.util.List;

/** The families of commands on the core types of values. The command table of a node also has those of the modules, and its own. */
public final class SlotCommands {

    public static final List<List<Command<SlotCall>>> FAMILIES = List.of(
            StringCommands.TABLE,
            MsetexCommand.TABLE,
            ComparisonCommands.TABLE,
            StringRangeCommands.TABLE,
            CounterCommands.TABLE,
            IncrexCommand.TABLE,
            LcsCommand.TABLE,
            BitCommands.TABLE,
            BitopCommand.TABLE,
            CompressedBitmapCommands.TABLE,
            BitfieldCommands.TABLE,
            HyperLogLogCommands.TABLE,
            HyperLogLogDebugCommands.TABLE,
            KeyCommands.TABLE,
            ExpiryCommands.TABLE,
            ObjectCommands.TABLE,
            SortCommands.TABLE,
            KeyspaceCommands.TABLE,
            BlessCommands.TABLE,
            LimitCommands.TABLE,
            HashCommands.TABLE,
            HashNumberCommands.TABLE,
            HashRandomCommands.TABLE,
            FieldExpiryCommands.TABLE,
            FieldOptionCommands.TABLE,
            ReplacementHash.TABLE,
            ListCommands.TABLE,
            ListElementCommands.TABLE,
            BlockingListCommands.TABLE,
            MoveManyCommands.TABLE,
            SetCommands.TABLE,
            SetExpiryCommands.TABLE,
            SetRandomCommands.TABLE,
            SetAlgebraCommands.TABLE,
            SortedSetCommands.TABLE,
            SortedSetRankCommands.TABLE,
            SortedSetRangeCommands.TABLE,
            SortedSetPopCommands.TABLE,
            BlockingSortedSetCommands.TABLE,
            SortedSetAlgebraCommands.TABLE,
            SortedSetMoveCommands.TABLE,
            SortedSetExpiryCommands.TABLE,
            SortedSetRandomCommands.TABLE,
            GeoCommands.TABLE,
            GeoSearchCommands.TABLE,
            StreamCommands.TABLE,
            ReadCommand.TABLE,
            GroupCommands.TABLE,
            GroupReadCommand.TABLE,
            PendingCommands.TABLE,
            ClaimCommands.TABLE,
            ReferenceCommands.TABLE,
            ReleaseCommand.TABLE,
            ProducerCommands.TABLE,
            StreamInfoCommands.TABLE,
            ArrayCommands.TABLE,
            ArrayRangeCommands.TABLE,
            RingCommands.TABLE,
            PathHashCommands.TABLE,
            PathCommands.TABLE);

    private SlotCommands() {}
}
