package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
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

/// Checks how records copy themselves. The compiler accepts transposed arguments if the components
/// have the same type, and a new component has to be added to every handwritten copy.
class RecordCopyMethodsTest {
  private static final int MAX_COMPONENTS_OF_HANDWRITTEN_COPY = 7;

  @Test
  void largeRecordsGenerateTheirCopyMethods() {
    assertThat(SourceElement.ALL)
        .filteredOn(element -> element.tree().getKind() == Tree.Kind.RECORD)
        .map(element -> (ClassTree) element.tree())
        .filteredOn(type -> components(type).size() > MAX_COMPONENTS_OF_HANDWRITTEN_COPY)
        .isNotEmpty()
        .filteredOn(RecordCopyMethodsTest::copiesByHand)
        .map(type -> type.getSimpleName().toString())
        .as("records that need @RecordBuilder")
        .isEmpty();
  }

  @Test
  void copyMethodsKeepEveryComponentInItsPosition() {
    assertThat(SourceElement.ALL)
        .filteredOn(element -> element.tree().getKind() == Tree.Kind.RECORD)
        .isNotEmpty()
        .flatMap(element -> misplacedArguments((ClassTree) element.tree()))
        .isEmpty();
  }

  /// Whether a call of the constructor passes most components on unchanged.
  private static boolean copiesByHand(ClassTree type) {
    var names = components(type).stream().map(it -> it.getName().toString()).toList();
    return constructorCalls(type).stream()
        .anyMatch(
            arguments -> 2 * arguments.stream().filter(names::contains).count() > names.size());
  }

  private static List<String> misplacedArguments(ClassTree type) {
    var names = components(type).stream().map(it -> it.getName().toString()).toList();
    var misplaced = new ArrayList<String>();
    for (var arguments : constructorCalls(type)) {
      for (int i = 0; i < names.size(); i++) {
        var argument = arguments.get(i);
        if (names.contains(argument) && !names.get(i).equals(argument)) {
          misplaced.add(
              "%s passes %s as %s".formatted(type.getSimpleName(), argument, names.get(i)));
        }
      }
    }
    return misplaced;
  }

  /// The arguments of each call of the canonical constructor in a copy method.
  private static List<List<String>> constructorCalls(ClassTree type) {
    var calls = new ArrayList<List<String>>();
    new TreeScanner<Void, Void>() {
      @Override
      public Void visitNewClass(NewClassTree call, Void unused) {
        if (type.getSimpleName().contentEquals(call.getIdentifier().toString())
            && call.getArguments().size() == components(type).size()) {
          calls.add(call.getArguments().stream().map(Object::toString).toList());
        }
        return super.visitNewClass(call, unused);
      }
    }.scan(copyMethods(type), null);
    return calls;
  }

  private static List<VariableTree> components(ClassTree type) {
    return members(type, VariableTree.class)
        .filter(field -> !field.getModifiers().getFlags().contains(Modifier.STATIC))
        .toList();
  }

  /// The instance methods that return the record. One that reverses something swaps components on
  /// purpose.
  private static List<MethodTree> copyMethods(ClassTree type) {
    return members(type, MethodTree.class)
        .filter(method ->
            type.getSimpleName().contentEquals(String.valueOf(method.getReturnType()))
                && !method.getName().toString().startsWith("reverse")
                && !method.getModifiers().getFlags().contains(Modifier.STATIC))
        .toList();
  }

  private static <T> Stream<T> members(ClassTree type, Class<T> kind) {
    return type.getMembers().stream().filter(kind::isInstance).map(kind::cast);
  }
}
