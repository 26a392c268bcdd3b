package io.granary.slots.tree;

import java.util.Random;

/** The values that have a model. */
enum Structure {
    HASH,
    SET,
    /** Many fields have the same position. */
    HASH_WITH_COLLISIONS,
    SORTED_SET,
    SORTED_SET_WITH_MANY_SCORES,
    SORTED_SET_WITH_FEW_SCORES,
    SORTED_SET_WITH_ONE_SCORE,
    STREAM,
    BYTES,
    ARRAY,
    LIST,
    LIST_OF_SMALL_NODES,
    VECTOR_SET;

    TreeModel model(TestSlot slot, Random random) {
        return switch (this) {
            case HASH -> new FieldTreeModel(slot, random, TreeKind.HASH, TreeModel::usualHash, 8_000);
            case SET -> new FieldTreeModel(slot, random, TreeKind.SET, TreeModel::usualHash, 8_000);
            case HASH_WITH_COLLISIONS -> new FieldTreeModel(slot, random, TreeKind.HASH,
                    (bytes, offset, length) -> TreeModel.usualHash(bytes, offset, length) & 0xFF000000000000FFL, 2_000);
            case SORTED_SET -> new ScoreTreeModel(slot, random, 8_000, 1_000);
            case SORTED_SET_WITH_MANY_SCORES -> new ScoreTreeModel(slot, random, 8_000, 8_000);
            case SORTED_SET_WITH_FEW_SCORES -> new ScoreTreeModel(slot, random, 8_000, 3);
            case SORTED_SET_WITH_ONE_SCORE -> new ScoreTreeModel(slot, random, 3_000, 1);
            case STREAM -> new IdTreeModel(slot, random);
            case BYTES -> new ByteTreeModel(slot, random);
            case ARRAY -> new IndexTreeModel(slot, random);
            case LIST -> new PlaceTreeModel(slot, random, -1);
            case LIST_OF_SMALL_NODES -> new PlaceTreeModel(slot, random, 3);
            case VECTOR_SET -> new ElementTreeModel(slot, random);
        };
    }
}
