package io.granary.modules.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A random document as a tree of Jackson's, which makes random changes to itself, and tells the request and the reply for each.
 */
final class JsonTree {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final List<String> NAMES = List.of("a", "b", "c", "d", "a longer name", "é");

    private final ObjectMapper mapper = new ObjectMapper();
    private final Random random;
    private final int textMax;
    private JsonNode root;

    /** A request, and the reply as text. */
    record Change(List<String> request, String reply) {}

    /** Where a value is: in an object or array, or nowhere if it is the root. */
    private record Place(@Nullable JsonNode parent, String name, int index) {

        JsonNode value(JsonNode root) {
            return parent == null ? root : parent.isObject() ? parent.get(name) : parent.get(index);
        }
    }

    JsonTree(Random random, int textMax) {
        this.random = random;
        this.textMax = textMax;
        this.root = container(0);
    }

    /** The document as a parser returns it. */
    JsonNode root() throws JsonProcessingException {
        return mapper.readTree(root.toString());
    }

    @Override
    public String toString() {
        return root.toString();
    }

    // -- random values

    private JsonNode container(int depth) {
        boolean object = random.nextBoolean();
        int size = random.nextInt(6);
        ObjectNode members = NODES.objectNode();
        ArrayNode elements = NODES.arrayNode();
        for (int i = 0; i < size || (depth == 0 && i < 3); i++) {
            if (object) {
                members.set(name(), value(depth + 1));
            } else {
                elements.add(value(depth + 1));
            }
        }
        return object ? members : elements;
    }

    private String name() {
        return NAMES.get(random.nextInt(NAMES.size()));
    }

    /** So many numbers with a point that they may take four bytes each. */
    private JsonNode numbers() {
        ArrayNode numbers = NODES.arrayNode();
        int kind = random.nextInt(3);
        for (int i = 5 + random.nextInt(20); i > 0; i--) {
            float number = (random.nextBoolean() ? 1 : -1) * (0.01f + random.nextFloat());
            numbers.add(kind == 0 ? number : kind == 1 ? Double.parseDouble(Float.toString(number)) : random.nextInt(1000) / 100.0);
        }
        return numbers;
    }

    private JsonNode value(int depth) {
        return switch (random.nextInt(depth > 4 ? 7 : 13)) {
            case 0 -> NODES.nullNode();
            case 1 -> NODES.booleanNode(random.nextBoolean());
            case 2 -> NODES.numberNode(random.nextInt(100));
            case 3 -> NODES.numberNode(random.nextLong() >> random.nextInt(64));
            case 4 -> NODES.numberNode(random.nextInt(100_000) / 8.0);
            case 5, 6 -> NODES.textNode(text());
            case 7 -> numbers();
            default -> container(depth);
        };
    }

    private String text() {
        return "\"é\\ \n".substring(0, random.nextInt(6)) + "x".repeat(random.nextInt(textMax));
    }

    // -- random paths

    /** Goes down from the root at random, and sometimes replaces a step by one that selects more. */
    private List<String> path() {
        List<String> steps = new ArrayList<>();
        JsonNode at = root;
        while (at.isContainerNode() && !at.isEmpty() && (steps.isEmpty() || random.nextInt(3) > 0)) {
            int index = random.nextInt(at.size());
            if (at.isObject()) {
                String name = new ArrayList<>(at.properties()).get(index).getKey();
                steps.add("[\"" + name + "\"]");
                at = at.get(name);
            } else {
                steps.add("[" + (random.nextBoolean() ? index : index - at.size()) + "]");
                at = at.get(index);
            }
        }
        if (random.nextInt(4) == 0) {
            steps.set(random.nextInt(steps.size()), "[*]");
        } else if (random.nextInt(4) == 0) {
            return new ArrayList<>(List.of("..", steps.getLast()));
        }
        return steps;
    }

    private List<Place> select(List<String> steps) {
        List<Place> places = List.of(new Place(null, "", 0));
        for (String step : steps) {
            List<Place> next = new ArrayList<>();
            for (Place place : places) {
                if (step.equals("..")) {
                    addAll(place, next);
                } else {
                    addStep(place.value(root), step, next);
                }
            }
            places = next;
        }
        return places;
    }

    private static List<Place> children(JsonNode parent) {
        List<Place> places = new ArrayList<>();
        if (parent.isObject()) {
            parent.properties().forEach(member -> places.add(new Place(parent, member.getKey(), 0)));
        }
        for (int i = 0; parent.isArray() && i < parent.size(); i++) {
            places.add(new Place(parent, "", i));
        }
        return places;
    }

    private void addAll(Place place, List<Place> into) {
        into.add(place);
        children(place.value(root)).forEach(child -> addAll(child, into));
    }

    private static void addStep(JsonNode parent, String step, List<Place> into) {
        if (step.equals("[*]")) {
            into.addAll(children(parent));
        } else if (step.startsWith("[\"")) {
            String name = step.substring(2, step.length() - 2);
            if (parent.isObject() && parent.has(name)) {
                into.add(new Place(parent, name, 0));
            }
        } else if (parent.isArray() && !parent.isEmpty()) {
            int index = Integer.parseInt(step.substring(1, step.length() - 1));
            int absolute = index < 0 ? Math.max(0, index + parent.size()) : index;
            if (absolute < parent.size()) {
                into.add(new Place(parent, "", absolute));
            }
        }
    }

    /** The places that do not lie within another one, from the last to the first. */
    private List<Place> outermost(List<Place> places) {
        List<Place> kept = new ArrayList<>();
        for (Place place : places) {
            if (kept.stream().noneMatch(outer -> contains(outer.value(root), place.parent()))) {
                kept.add(place);
            }
        }
        return kept.reversed();
    }

    private static boolean contains(JsonNode value, @Nullable JsonNode searched) {
        if (value == searched) {
            return true;
        }
        for (JsonNode child : value) {
            if (contains(child, searched)) {
                return true;
            }
        }
        return false;
    }

    private void set(Place place, JsonNode value) {
        switch (place.parent()) {
            case null -> root = value;
            case ObjectNode object -> object.set(place.name(), value);
            case ArrayNode array -> array.set(place.index(), value);
            default -> throw new AssertionError("no container: " + place.parent());
        }
    }

    private static void remove(Place place) {
        if (place.parent() instanceof ObjectNode object) {
            object.remove(place.name());
        } else if (place.parent() instanceof ArrayNode array) {
            array.remove(place.index());
        }
    }

    // -- random changes

    Change change() {
        if (root.isEmpty() || root.toString().length() > 20 * textMax + 2000) {
            root = container(0);
            return new Change(List.of("JSON.SET", "k", "$", root.toString()), "OK");
        }
        List<String> steps = path();
        String path = "$" + String.join("", steps);
        List<Place> places = select(steps);
        int index = random.nextInt(9) - 4;
        JsonNode value = value(3);
        String text = text();
        return switch (random.nextInt(12)) {
            case 0, 1 -> {
                outermost(places).forEach(place -> set(place, value.deepCopy()));
                yield new Change(List.of("JSON.SET", "k", path, value.toString()), "OK");
            }
            case 2 -> delete(path, outermost(places));
            case 3 -> addMember(steps, places, value);
            case 4 -> each(places, List.of("JSON.ARRAPPEND", "k", path, value.toString(), "[1]"), place -> {
                ArrayNode array = array(place);
                return array == null ? null : array.add(value.deepCopy()).add(NODES.arrayNode().add(1)).size();
            });
            case 5 -> each(places, List.of("JSON.ARRINSERT", "k", path, "0", value.toString()), place -> {
                ArrayNode array = array(place);
                return array == null ? null : array.insert(0, value.deepCopy()).size();
            });
            case 6 -> each(places, List.of("JSON.ARRPOP", "k", path, Integer.toString(index)), place -> {
                ArrayNode array = array(place);
                return array == null || array.isEmpty() ? null
                        : array.remove(index < 0 ? Math.max(0, index + array.size()) : Math.min(index, array.size() - 1));
            });
            case 7 -> each(places, List.of("JSON.ARRTRIM", "k", path, "1", Integer.toString(index)), place -> {
                ArrayNode array = array(place);
                return array == null ? null : trim(array, index);
            });
            case 8 -> each(places, List.of("JSON.STRAPPEND", "k", path, NODES.textNode(text).toString()), place -> {
                JsonNode old = place.value(root);
                if (!old.isTextual()) {
                    return null;
                }
                set(place, NODES.textNode(old.textValue() + text));
                return (old.textValue() + text).getBytes(StandardCharsets.UTF_8).length;
            });
            case 9 -> each(places, List.of("JSON.TOGGLE", "k", path), place -> {
                JsonNode old = place.value(root);
                if (!old.isBoolean()) {
                    return null;
                }
                set(place, NODES.booleanNode(!old.booleanValue()));
                return old.booleanValue() ? 0 : 1;
            });
            case 10 -> clear(path, outermost(places));
            default -> merge(path, places, value);
        };
    }

    private @Nullable ArrayNode array(Place place) {
        return place.value(root) instanceof ArrayNode array ? array : null;
    }

    private static int trim(ArrayNode array, int stop) {
        int last = stop < 0 ? Math.max(0, stop + array.size()) : Math.min(stop, array.size() - 1);
        for (int i = array.size() - 1; i >= 0; i--) {
            if (i < 1 || i > last) {
                array.remove(i);
            }
        }
        return array.size();
    }

    /** Changes each value from the last to the first. The reply has the results in the order of the path. */
    private static Change each(List<Place> places, List<String> request, Function<Place, @Nullable Object> change) {
        Object[] results = new Object[places.size()];
        for (int i = results.length - 1; i >= 0; i--) {
            results[i] = change.apply(places.get(i));
        }
        return new Change(request, Arrays.asList(results).toString());
    }

    private Change delete(String path, List<Place> places) {
        places.forEach(JsonTree::remove);
        Change change = new Change(List.of("JSON.DEL", "k", path), Integer.toString(places.size()));
        if (root.isEmpty()) {
            // The key would be gone. A transcript tests this.
            root = NODES.arrayNode().add(1);
            return new Change(List.of("JSON.SET", "k", "$", root.toString()), "OK");
        }
        return change;
    }

    private Change addMember(List<String> steps, List<Place> places, JsonNode value) {
        boolean definite = !steps.contains("..") && !steps.contains("[*]");
        String path = "$" + String.join("", steps) + ".added";
        if (!definite || !(places.getFirst().value(root) instanceof ObjectNode object)) {
            return new Change(List.of("JSON.TYPE", "none"), "null");
        }
        object.set("added", value);
        return new Change(List.of("JSON.SET", "k", path, value.toString()), "OK");
    }

    private Change clear(String path, List<Place> places) {
        int cleared = 0;
        for (Place place : places) {
            JsonNode value = place.value(root);
            boolean isNumber = value.isNumber() && value.doubleValue() != 0;
            if (isNumber || (value.isContainerNode() && !value.isEmpty())) {
                set(place, isNumber ? NODES.numberNode(0) : value.isArray() ? NODES.arrayNode() : NODES.objectNode());
                cleared++;
            }
        }
        return new Change(List.of("JSON.CLEAR", "k", path), Integer.toString(cleared));
    }

    private Change merge(String path, List<Place> places, JsonNode patch) {
        for (Place place : places.reversed()) {
            set(place, merged(place.value(root), patch));
        }
        return new Change(List.of("JSON.MERGE", "k", path, patch.toString()), "OK");
    }

    /** RFC 7396. */
    private static JsonNode merged(@Nullable JsonNode target, JsonNode patch) {
        if (!patch.isObject()) {
            return patch.deepCopy();
        }
        ObjectNode result = target instanceof ObjectNode object ? object.deepCopy() : NODES.objectNode();
        patch.properties().forEach(member -> {
            if (member.getValue().isNull()) {
                result.remove(member.getKey());
            } else {
                result.set(member.getKey(), merged(result.get(member.getKey()), member.getValue()));
            }
        });
        return result;
    }
}
