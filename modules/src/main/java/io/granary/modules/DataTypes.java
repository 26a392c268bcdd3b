package io.granary.modules;

import io.granary.modules.bloom.BloomCommands;
import io.granary.modules.countmin.CountMinCommands;
import io.granary.modules.cuckoo.CuckooCommands;
import io.granary.modules.json.JsonKind;
import io.granary.modules.tdigest.TDigestCommands;
import io.granary.modules.timeseries.TimeSeriesKind;
import io.granary.modules.topk.TopKCommands;
import io.granary.modules.vector.VectorSetKind;
import io.granary.slots.types.ValueKinds;
import java.util.List;

/** All types of values: the core types, and those of the modules. To add a type to a module, add it to this list. */
public final class DataTypes {

    public static final ValueKinds KINDS = new ValueKinds(List.of(
            new JsonKind(), BloomCommands.KIND, new VectorSetKind(), CuckooCommands.KIND, CountMinCommands.KIND, TopKCommands.KIND,
            TDigestCommands.KIND,
            new TimeSeriesKind()));

    private DataTypes() {}
}
