package io.granary.node.simulation;

import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.CLASS_INIT_NAME;
import static java.lang.constant.ConstantDescs.INIT_NAME;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the accesses to volatile fields and atomic variables in the classes of {@code node}, and puts a preemption point before and after
 * each. The points are numbered in the order in which their classes are loaded, so a play must not depend on a point's number.
 */
final class SharedAccesses {

    private static final String NODE = "io/granary/node/";
    private static final String ATOMICS = "java/util/concurrent/atomic/Atomic";
    private static final ClassDesc HOOKS = ClassDesc.of(SharedAccesses.class.getPackageName(), "SimulatorHooks");

    /** By the internal name of their class. */
    private final Map<String, Set<String>> volatileFields = new HashMap<>();
    private int points;

    static boolean areIn(String type) {
        return type.startsWith(NODE);
    }

    /** Omits initializers: their object is not shared yet, and those of constants run only in the first play. */
    Edit edit() {
        return Edit.ofInstructions("a shared variable", this::isAccess, (code, access) -> addPoint(addPoint(code).with(access)))
                .in(method -> !method.equals(INIT_NAME) && !method.equals(CLASS_INIT_NAME));
    }

    private CodeBuilder addPoint(CodeBuilder code) {
        return code.loadConstant(points++).invokestatic(HOOKS, "mayPreempt", MethodTypeDesc.of(CD_void, CD_int));
    }

    private boolean isAccess(CodeElement element) {
        if (element instanceof FieldInstruction field) {
            String owner = field.owner().asInternalName();
            return areIn(owner) && volatileFields.computeIfAbsent(owner, SharedAccesses::read).contains(field.name().stringValue());
        }
        return element instanceof InvokeInstruction call && call.owner().asInternalName().startsWith(ATOMICS)
                && !call.name().equalsString(INIT_NAME);
    }

    private static Set<String> read(String type) {
        try (InputStream file = Objects.requireNonNull(SharedAccesses.class.getResourceAsStream("/" + type + ".class"), type)) {
            return ClassFile.of().parse(file.readAllBytes()).fields().stream().filter(field -> field.flags().has(AccessFlag.VOLATILE))
                    .map(field -> field.fieldName().stringValue()).collect(Collectors.toSet());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
