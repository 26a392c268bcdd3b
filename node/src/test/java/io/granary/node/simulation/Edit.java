package io.granary.node.simulation;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A change of the byte code of some methods.
 *
 * @param subject what the change looks for, for the message if a class does not have it
 */
record Edit(String subject, Predicate<MethodModel> concerns, Function<MethodModel, CodeTransform> change) {

    private static final ClassFile FILES = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(
            ClassHierarchyResolver.ofResourceParsing(Edit.class.getClassLoader()).cached()));

    /**
     * Replaces each call of a method by other code.
     *
     * @param callee the name of a method, after the internal name of its class and a dot
     */
    static Edit ofCalls(String callee, BiConsumer<CodeBuilder, InvokeInstruction> instead) {
        int dot = callee.indexOf('.');
        String owner = callee.substring(0, dot);
        String name = callee.substring(dot + 1);
        Predicate<CodeElement> isCall = element ->
                element instanceof InvokeInstruction call && call.name().equalsString(name) && call.owner().name().equalsString(owner);
        return ofInstructions("a call of " + callee, isCall, (code, call) -> instead.accept(code, (InvokeInstruction) call));
    }

    /** Replaces each instruction of a kind by other code. */
    static Edit ofInstructions(String subject, Predicate<CodeElement> kind, BiConsumer<CodeBuilder, CodeElement> instead) {
        return new Edit(subject, method -> method.code().stream().flatMap(code -> code.elementStream()).anyMatch(kind),
                _ -> (code, element) -> {
                    if (kind.test(element)) {
                        instead.accept(code, element);
                    } else {
                        code.with(element);
                    }
                });
    }

    /** Puts code at the beginning of a method. The signature is its name and its descriptor. */
    static Edit before(String signature, BiConsumer<CodeBuilder, MethodModel> first) {
        return ofMethod(signature, first, true);
    }

    /** Replaces the body of a method. */
    static Edit replace(String signature, BiConsumer<CodeBuilder, MethodModel> body) {
        return ofMethod(signature, body, false);
    }

    private static Edit ofMethod(String signature, BiConsumer<CodeBuilder, MethodModel> first, boolean keepsBody) {
        return new Edit("the method " + signature,
                method -> signature.equals(method.methodName().stringValue() + method.methodType().stringValue()),
                method -> startingWith(code -> first.accept(code, method), keepsBody));
    }

    private static CodeTransform startingWith(Consumer<CodeBuilder> first, boolean keepsBody) {
        return new CodeTransform() {
            @Override
            public void atStart(CodeBuilder code) {
                first.accept(code);
            }

            @Override
            public void accept(CodeBuilder code, CodeElement element) {
                if (keepsBody) {
                    code.with(element);
                }
            }
        };
    }

    /** Code that passes the parameters of a method to the static method with the same name in another class, and returns the result. */
    static BiConsumer<CodeBuilder, MethodModel> forwardTo(ClassDesc target) {
        return (code, method) -> {
            List<ClassDesc> parameters = method.methodTypeSymbol().parameterList();
            for (int i = 0; i < parameters.size(); i++) {
                code.loadLocal(TypeKind.from(parameters.get(i)), code.parameterSlot(i));
            }
            code.invokestatic(target, method.methodName().stringValue(), method.methodTypeSymbol());
            code.return_(TypeKind.from(method.methodTypeSymbol().returnType()));
        };
    }

    /** The same change, but only in some methods. */
    Edit in(Predicate<String> methodName) {
        return new Edit(subject, method -> methodName.test(method.methodName().stringValue()) && concerns.test(method), change);
    }

    /**
     * Changes a class. Returns the same array if no edit concerns it.
     *
     * @throws IllegalStateException if the class does not have what a required edit looks for
     */
    static byte[] apply(byte[] original, List<Edit> required, List<Edit> optional) {
        ClassModel model = FILES.parse(original);
        for (Edit edit : required) {
            if (model.methods().stream().noneMatch(edit.concerns)) {
                throw Edits.missing(edit.subject + " in " + model.thisClass().asInternalName());
            }
        }
        if (required.isEmpty() && model.methods().stream().allMatch(method -> changeOf(method, optional).isEmpty())) {
            return original;
        }
        List<Edit> all = Stream.concat(optional.stream(), required.stream()).toList();
        return FILES.transformClass(model, (type, element) -> {
            if (element instanceof MethodModel method) {
                changeOf(method, all).ifPresentOrElse(
                        change -> type.transformMethod(method, MethodTransform.transformingCode(change)), () -> type.with(method));
            } else {
                type.with(element);
            }
        });
    }

    private static Optional<CodeTransform> changeOf(MethodModel method, List<Edit> edits) {
        return edits.stream().filter(edit -> edit.concerns.test(method)).map(edit -> edit.change.apply(method))
                .reduce(CodeTransform::andThen);
    }
}
