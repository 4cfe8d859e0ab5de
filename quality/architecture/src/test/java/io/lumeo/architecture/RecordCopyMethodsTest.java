package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.TreeScanner;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import org.junit.jupiter.api.Test;

/// Finds transposed arguments where a record copies itself. The compiler accepts them if the
/// components have the same type.
class RecordCopyMethodsTest {
  @Test
  void copyMethodsKeepEveryComponentInItsPosition() {
    assertThat(SourceElement.ALL)
        .filteredOn(element -> element.tree().getKind() == Tree.Kind.RECORD)
        .isNotEmpty()
        .flatMap(element -> misplacedArguments((ClassTree) element.tree()))
        .isEmpty();
  }

  /// Checks the calls of the canonical constructor and of `copy` in methods that return the record.
  /// A method that reverses something swaps components on purpose.
  private static List<String> misplacedArguments(ClassTree type) {
    var name = type.getSimpleName().toString();
    var components =
        members(type, VariableTree.class)
            .filter(field -> !field.getModifiers().getFlags().contains(Modifier.STATIC))
            .toList();
    var methods =
        members(type, MethodTree.class)
            .filter(method ->
                name.equals(String.valueOf(method.getReturnType()))
                    && !method.getName().toString().startsWith("reverse")
                    && !method.getModifiers().getFlags().contains(Modifier.STATIC))
            .toList();
    var misplaced = new ArrayList<String>();
    new TreeScanner<Void, Void>() {
      @Override
      public Void visitNewClass(NewClassTree call, Void unused) {
        if (call.getIdentifier().toString().equals(name)) {
          check(call.getArguments(), components);
        }
        return super.visitNewClass(call, unused);
      }

      @Override
      public Void visitMethodInvocation(MethodInvocationTree call, Void unused) {
        if (call.getMethodSelect().toString().equals("copy")) {
          methods.stream()
              .filter(method -> method.getName().contentEquals("copy"))
              .forEach(method -> check(call.getArguments(), method.getParameters()));
        }
        return super.visitMethodInvocation(call, unused);
      }

      private void check(
          List<? extends ExpressionTree> arguments, List<? extends VariableTree> parameters) {
        if (arguments.size() != parameters.size()) {
          return;
        }
        var names = parameters.stream().map(it -> it.getName().toString()).toList();
        for (int i = 0; i < names.size(); i++) {
          var argument = arguments.get(i).toString();
          if (names.contains(argument) && !names.get(i).equals(argument)) {
            misplaced.add("%s passes %s as %s".formatted(name, argument, names.get(i)));
          }
        }
      }
    }.scan(methods, null);
    return misplaced;
  }

  private static <T> Stream<T> members(ClassTree type, Class<T> kind) {
    return type.getMembers().stream().filter(kind::isInstance).map(kind::cast);
  }
}
