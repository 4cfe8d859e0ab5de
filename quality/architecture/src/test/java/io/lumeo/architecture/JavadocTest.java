package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TreePath;
import java.util.Set;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;
import org.junit.jupiter.api.Test;

/// Checks the Javadoc rules of CODE.md.
class JavadocTest {
  private static final Pattern MISSING_OR_INDIRECT =
      Pattern.compile("^($|@|(What|Who|Whoever|Where|How) )");

  @Test
  void everyTopLevelClassStartsWithASummary() {
    assertThat(SourceElement.ALL)
        .filteredOn(
            element -> element.path().getParentPath().getLeaf() instanceof CompilationUnitTree)
        .isNotEmpty()
        .filteredOn(type -> MISSING_OR_INDIRECT.matcher(type.javadoc()).find())
        .isEmpty();
  }

  @Test
  void everyPackageStartsWithASummary() {
    assertThat(
            ProductionCode.sourceFiles().stream()
                .map(file -> file.resolveSibling("package-info.java"))
                .distinct())
        .isNotEmpty()
        .allSatisfy(file -> assertThat(file).content().containsPattern("\\A/// [^\\s@]"));
  }

  /// A method may document the subclasses that it really throws instead of the declared type. An
  /// overriding method inherits its documentation.
  @Test
  void publicMethodsDocumentTheirExceptions() {
    assertThat(SourceElement.ALL)
        .filteredOn(element ->
            element.tree() instanceof MethodTree method
                && !method.getThrows().isEmpty()
                && !method.getModifiers().toString().contains("@Override"))
        .filteredOn(method -> isPublic(method.path()) && !method.file().startsWith("quality"))
        .isNotEmpty()
        .filteredOn(method ->
            method.javadoc().lines().filter(line -> line.startsWith("@throws")).count()
                < ((MethodTree) method.tree()).getThrows().size())
        .isEmpty();
  }

  private static boolean isPublic(TreePath path) {
    return switch (path.getLeaf()) {
      case CompilationUnitTree _ -> true;
      case ClassTree type -> isPublic(type.getModifiers().getFlags(), path.getParentPath());
      case MethodTree method -> isPublic(method.getModifiers().getFlags(), path.getParentPath());
      default -> false;
    };
  }

  private static boolean isPublic(Set<Modifier> modifiers, TreePath owner) {
    boolean implicit =
        owner.getLeaf().getKind() == Tree.Kind.INTERFACE && !modifiers.contains(Modifier.PRIVATE);
    return (implicit || modifiers.contains(Modifier.PUBLIC)) && isPublic(owner);
  }
}
