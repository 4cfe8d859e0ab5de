package io.lumeo.server;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodBuilder;
import java.lang.classfile.MethodElement;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Replaces those `invokedynamic` instructions of a class that an AOT cache cannot hold with calls
/// of plain methods: [those of records][RecordMethods] and [of switches][PatternSwitches]. The JVM
/// would generate their code at each start. The JDK's comparators have such instructions too, so
/// they are made by [PlainComparator] instead.
///
/// A call takes the same operands and the same room as the instruction it replaces, so the stack
/// maps stay true, and no other class needs to be read. Any other instruction stays as it is.
final class PlainCalls {
  /// Where the bootstrap methods of both kinds are.
  private static final String PACKAGE = "java/lang/runtime/";

  private static final String COMPARATOR = "java/util/Comparator";
  private static final ClassDesc PLAIN_COMPARATOR = ClassDesc.of(PlainComparator.class.getName());
  private static final Set<String> FACTORIES =
      Set.of("comparing", "comparingInt", "comparingLong", "comparingDouble");

  private static final int HIDDEN =
      ClassFile.ACC_PRIVATE | ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC;

  private final ClassModel type;

  /// The methods to add, by the place of their call site in the constant pool.
  private final SortedMap<Integer, Consumer<CodeBuilder>> bodies = new TreeMap<>();

  private boolean makesComparators;

  private PlainCalls(ClassModel type) {
    this.type = type;
    for (var entry : type.constantPool()) {
      if (entry instanceof InvokeDynamicEntry site) {
        bodyOf(site).ifPresent(body -> bodies.put(site.index(), body));
      } else if (entry instanceof MemberRefEntry member) {
        makesComparators |= isFactory(member);
      }
    }
  }

  /// Returns the class with plain calls; the same array if it has nothing to replace.
  static byte[] in(byte[] classFile) {
    var text = new String(classFile, StandardCharsets.ISO_8859_1);
    if (!text.contains(PACKAGE) && !text.contains(COMPARATOR)) {
      return classFile;
    }
    var calls = new PlainCalls(ClassFile.of().parse(classFile));
    return calls.bodies.isEmpty() && !calls.makesComparators
        ? classFile
        : calls.withMethods(calls.withCalls());
  }

  private static boolean isFactory(MemberRefEntry member) {
    return member.owner().name().equalsString(COMPARATOR)
        && FACTORIES.contains(member.name().stringValue());
  }

  private Optional<Consumer<CodeBuilder>> bodyOf(InvokeDynamicEntry site) {
    var bootstrap = site.bootstrap().bootstrapMethod().reference();
    return switch (bootstrap.owner().asInternalName() + "." + bootstrap.name().stringValue()) {
      case PACKAGE + "ObjectMethods.bootstrap" -> RecordMethods.bodyOf(site);
      case PACKAGE + "SwitchBootstraps.typeSwitch" -> PatternSwitches.overObjects(site);
      case PACKAGE + "SwitchBootstraps.enumSwitch" -> PatternSwitches.overAnEnum(site);
      default -> Optional.empty();
    };
  }

  private byte[] withCalls() {
    return ClassFile.of(StackMapsOption.DROP_STACK_MAPS) // makes none: the old ones are copied
        .transformClass(type, ClassTransform.transformingMethods(this::copy));
  }

  private void copy(MethodBuilder method, MethodElement part) {
    if (part instanceof CodeModel old && old.elementStream().anyMatch(this::isReplaced)) {
      method.withCode(code -> {
        old.forEach(element -> copy(code, element));
        old.findAttribute(Attributes.stackMapTable()).ifPresent(code::with);
      });
    } else {
      method.with(part);
    }
  }

  private void copy(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeDynamicInstruction call && isReplaced(call)) {
      var isInterface = (type.flags().flagsMask() & ClassFile.ACC_INTERFACE) != 0;
      var name = nameOf(call.invokedynamic());
      code.invokestatic(type.thisClass().asSymbol(), name, call.typeSymbol(), isInterface);
      code.nop().nop();
    } else if (element instanceof InvokeInstruction call && isReplaced(call)) {
      code.invokestatic(PLAIN_COMPARATOR, call.name().stringValue(), call.typeSymbol());
    } else {
      code.with(element);
    }
  }

  private boolean isReplaced(CodeElement element) {
    return switch (element) {
      case InvokeDynamicInstruction call -> bodies.containsKey(call.invokedynamic().index());
      case InvokeInstruction call -> isFactory(call.method());
      default -> false;
    };
  }

  private byte[] withMethods(byte[] classFile) {
    var format = ClassFile.of();
    return format.transformClass(
        format.parse(classFile),
        ClassTransform.endHandler(added ->
            bodies.forEach((index, body) -> {
              var site = type.constantPool().entryByIndex(index, InvokeDynamicEntry.class);
              added.withMethodBody(nameOf(site), site.typeSymbol(), HIDDEN, body);
            })));
  }

  private static String nameOf(InvokeDynamicEntry site) {
    return site.name().stringValue() + "$plain$" + site.index();
  }
}
