package io.lumeo.server;

import static java.lang.constant.ConstantDescs.CD_Character;
import static java.lang.constant.ConstantDescs.CD_Enum;
import static java.lang.constant.ConstantDescs.CD_Number;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_char;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.IntegerEntry;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.LoadableConstantEntry;
import java.lang.classfile.constantpool.StringEntry;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Writes the method that finds the case of a `switch` with patterns, as
/// [java.lang.runtime.SwitchBootstraps] would make it.
///
/// It takes the selector and the first case to try, which is a later one after a guard has failed.
/// It returns the first that matches: -1 for null, and the number of cases for none.
final class PatternSwitches {
  private static final int SELECTOR = 0;
  private static final int FIRST_TO_TRY = 1;
  private static final MethodTypeDesc EQUALS = MethodTypeDesc.of(CD_boolean, CD_Object);

  /// Code that jumps to `miss` unless the selector matches.
  private interface Case {
    void write(CodeBuilder code, Label miss);
  }

  private PatternSwitches() {}

  /// Returns empty for a primitive selector, or a label that is no class, string or integer.
  static Optional<Consumer<CodeBuilder>> overObjects(InvokeDynamicEntry site) {
    return bodyOf(site, code -> code.aload(SELECTOR));
  }

  /// Here a string is the name of a constant.
  static Optional<Consumer<CodeBuilder>> overAnEnum(InvokeDynamicEntry site) {
    return bodyOf(
        site,
        code -> code.aload(SELECTOR).invokevirtual(CD_Enum, "name", MethodTypeDesc.of(CD_String)));
  }

  private static Optional<Consumer<CodeBuilder>> bodyOf(
      InvokeDynamicEntry site, Consumer<CodeBuilder> loadText) {
    var labels = site.bootstrap().arguments();
    var cases = new ArrayList<Case>();
    labels.forEach(label -> caseOf(label, loadText).ifPresent(cases::add));
    return cases.size() < labels.size() || site.typeSymbol().parameterType(SELECTOR).isPrimitive()
        ? Optional.empty()
        : Optional.of(code -> write(code, cases));
  }

  private static Optional<Case> caseOf(
      LoadableConstantEntry label, Consumer<CodeBuilder> loadText) {
    return switch (label) {
      case ClassEntry type ->
          Optional.of((code, miss) -> code.aload(SELECTOR).instanceOf(type).ifeq(miss));
      case StringEntry text ->
          Optional.of((code, miss) -> {
            loadText.accept(code.ldc(text));
            code.invokevirtual(CD_String, "equals", EQUALS).ifeq(miss);
          });
      case IntegerEntry number ->
          Optional.of((code, miss) -> compare(code, number.intValue(), miss));
      default -> Optional.empty();
    };
  }

  /// An integer stands for a character too.
  private static void compare(CodeBuilder code, int label, Label miss) {
    code.aload(SELECTOR).instanceOf(CD_Number);
    code.ifThenElse(
        number -> {
          number.aload(SELECTOR).checkcast(CD_Number);
          number.invokevirtual(CD_Number, "intValue", MethodTypeDesc.of(CD_int));
        },
        other -> {
          other.aload(SELECTOR).instanceOf(CD_Character).ifeq(miss);
          other.aload(SELECTOR).checkcast(CD_Character);
          other.invokevirtual(CD_Character, "charValue", MethodTypeDesc.of(CD_char));
        });
    code.loadConstant(label).if_icmpne(miss);
  }

  private static void write(CodeBuilder code, List<Case> cases) {
    var present = code.newLabel();
    code.aload(SELECTOR).ifnonnull(present).iconst_m1().ireturn().labelBinding(present);
    for (int i = 0; i < cases.size(); i++) {
      var miss = code.newLabel();
      code.iload(FIRST_TO_TRY).loadConstant(i).if_icmpgt(miss);
      cases.get(i).write(code, miss);
      code.loadConstant(i).ireturn().labelBinding(miss);
    }
    code.loadConstant(cases.size()).ireturn();
  }
}
