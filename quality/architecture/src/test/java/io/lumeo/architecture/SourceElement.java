package io.lumeo.architecture;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.tools.ToolProvider;

/// A declaration or a string literal in the main sources, as the compiler's parser sees it.
///
/// @param text the declared name, or the value of the literal
/// @param javadoc empty if there is none
record SourceElement(TreePath path, String text, String javadoc) {
  static final List<SourceElement> ALL = parse(ProductionCode.sourceFiles());

  Tree tree() {
    return path.getLeaf();
  }

  /// The source file, relative to the repository root.
  Path file() {
    return ProductionCode.ROOT.relativize(
        Path.of(path.getCompilationUnit().getSourceFile().toUri()));
  }

  @Override
  public String toString() {
    return file().getFileName() + ": " + text;
  }

  private static List<SourceElement> parse(List<Path> sources) {
    var compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var task =
          (JavacTask)
              compiler.getTask(
                  null, files, null, null, null, files.getJavaFileObjectsFromPaths(sources));
      var collector = new ElementCollector(Trees.instance(task));
      task.parse().forEach(unit -> collector.scan(unit, null));
      return List.copyOf(collector.elements);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class ElementCollector extends TreePathScanner<Void, Void> {
    private final List<SourceElement> elements = new ArrayList<>();
    private final Trees trees;

    ElementCollector(Trees trees) {
      this.trees = trees;
    }

    @Override
    public Void scan(Tree tree, Void unused) {
      switch (tree) {
        case ClassTree type -> add(tree, type.getSimpleName());
        case MethodTree method -> add(tree, method.getName());
        case VariableTree variable -> add(tree, variable.getName());
        case LiteralTree literal when literal.getValue() instanceof String text -> add(tree, text);
        case null, default -> {}
      }
      return super.scan(tree, unused);
    }

    private void add(Tree tree, CharSequence text) {
      var path = new TreePath(getCurrentPath(), tree);
      var javadoc = Objects.requireNonNullElse(trees.getDocComment(path), "");
      elements.add(new SourceElement(path, text.toString(), javadoc.strip()));
    }
  }
}
