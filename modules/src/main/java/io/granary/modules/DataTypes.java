package io.granary.modules;

import io.granary.modules.bloom.BloomKind;
import io.granary.modules.json.JsonKind;
import io.granary.modules.vector.VectorSetKind;
import io.granary.slots.types.ValueKinds;
import java.util.List;

/** All types of values: the core types, and those of the modules. To add a type to a module, add it to this list. */
public final class DataTypes {

    public static final ValueKinds KINDS = new ValueKinds(List.of(new JsonKind(), new BloomKind(), new VectorSetKind()));

    private DataTypes() {}
}
