package io.lumeo.server;

import static java.lang.constant.ConstantDescs.CD_Class;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.TypeKind;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.StringEntry;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Writes a record's `equals`, `hashCode` and `toString` as [java.lang.runtime.ObjectMethods] would
/// make them, as static methods whose first parameter is the record.
final class RecordMethods {
  private static final ClassDesc OBJECTS = ClassDesc.of("java.util.Objects");
  private static final ClassDesc TEXT = ClassDesc.of("java.lang.StringBuilder");

  private final ClassDesc type;
  private final List<FieldRefEntry> fields;

  private RecordMethods(ClassDesc type, List<FieldRefEntry> fields) {
    this.type = type;
    this.fields = fields;
  }

  /// Returns empty unless the components are read straight from fields, as javac has it.
  static Optional<Consumer<CodeBuilder>> bodyOf(InvokeDynamicEntry site) {
    var arguments = site.bootstrap().arguments(); // the class, the names, and a getter for each
    var fields = new ArrayList<FieldRefEntry>();
    for (var getter : arguments.subList(2, arguments.size())) {
      if (!(getter instanceof MethodHandleEntry handle)
          || handle.kind() != MethodHandleInfo.REF_getField) {
        return Optional.empty();
      }
      fields.add((FieldRefEntry) handle.reference());
    }
    var methods = new RecordMethods(site.typeSymbol().parameterType(0), fields);
    return switch (site.name().stringValue()) {
      case "equals" -> Optional.of(methods::writeEquals);
      case "hashCode" -> Optional.of(methods::writeHashCode);
      case "toString" ->
          arguments.get(1) instanceof StringEntry names
              ? Optional.of(code -> methods.writeToString(code, names.stringValue().split(";", -1)))
              : Optional.empty();
      default -> Optional.empty();
    };
  }

  private void writeEquals(CodeBuilder code) {
    var same = code.newLabel();
    var different = code.newLabel();
    code.aload(0).aload(1).if_acmpeq(same);
    code.aload(1).instanceOf(type).ifeq(different);
    for (var field : fields.reversed()) { // the JDK's order
      code.aload(0).getfield(field).aload(1).checkcast(type).getfield(field);
      compare(code, operand(field), different);
    }
    code.labelBinding(same).iconst_1().ireturn();
    code.labelBinding(different).iconst_0().ireturn();
  }

  private static void compare(CodeBuilder code, ClassDesc operand, Label different) {
    if (operand.isPrimitive()) {
      code.invokestatic(home(operand), "compare", MethodTypeDesc.of(CD_int, operand, operand));
      code.ifne(different);
    } else {
      code.invokestatic(OBJECTS, "equals", MethodTypeDesc.of(CD_boolean, operand, operand));
      code.ifeq(different);
    }
  }

  private void writeHashCode(CodeBuilder code) {
    code.iconst_0();
    for (var field : fields) {
      var operand = operand(field);
      code.bipush(31).imul().aload(0).getfield(field);
      code.invokestatic(home(operand), "hashCode", MethodTypeDesc.of(CD_int, operand)).iadd();
    }
    code.ireturn();
  }

  private void writeToString(CodeBuilder code, String[] names) {
    code.new_(TEXT).dup().invokespecial(TEXT, ConstantDescs.INIT_NAME, ConstantDescs.MTD_void);
    code.ldc(type).invokevirtual(CD_Class, "getSimpleName", MethodTypeDesc.of(CD_String));
    append(code, CD_String);
    append(code.ldc("["), CD_String);
    for (int i = 0; i < fields.size(); i++) {
      append(code.ldc((i == 0 ? "" : ", ") + names[i] + "="), CD_String);
      append(code.aload(0).getfield(fields.get(i)), operand(fields.get(i)));
    }
    append(code.ldc("]"), CD_String);
    code.invokevirtual(TEXT, "toString", MethodTypeDesc.of(CD_String)).areturn();
  }

  private static void append(CodeBuilder code, ClassDesc operand) {
    code.invokevirtual(TEXT, "append", MethodTypeDesc.of(TEXT, operand));
  }

  /// The type as which a field is compared, hashed and printed.
  private static ClassDesc operand(FieldRefEntry field) {
    var kind = TypeKind.from(field.typeSymbol());
    return kind == TypeKind.BYTE || kind == TypeKind.SHORT ? CD_int : kind.upperBound();
  }

  /// The class with the static methods for such an operand.
  private static ClassDesc home(ClassDesc operand) {
    return switch (TypeKind.from(operand)) {
      case BOOLEAN -> ConstantDescs.CD_Boolean;
      case CHAR -> ConstantDescs.CD_Character;
      case BYTE, SHORT, INT -> ConstantDescs.CD_Integer;
      case LONG -> ConstantDescs.CD_Long;
      case FLOAT -> ConstantDescs.CD_Float;
      case DOUBLE -> ConstantDescs.CD_Double;
      case REFERENCE -> OBJECTS;
      case VOID -> throw new AssertionError(operand);
    };
  }
}
