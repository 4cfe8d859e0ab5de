package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks the Javadoc rules of CODE.md.
class JavadocTest {
  private static final Pattern MISSING_OR_INDIRECT =
      Pattern.compile("^($|@|(What|Who|Whoever|Where|How) )");

  private static final Pattern THROWS = Pattern.compile("@throws (.*(\\n +[^@\\s].*)*)");

  private static final String NOUN =
      "(it|they|th(at|is)|either|something|state|fstab|`\\S+`|(the|an?|its|local)( (?!(is|are|has|does|or) )[^ ;,]+){1,4}?)";
  private static final String FAILS =
      "(fails?|(has|have) failed|occurs|declines|cannot( be \\w+| \\w+)?|rejects the \\w+|returns an error"
          + "|(is|are) (unreadable|inaccessible|unreachable|unavailable|rejected|invalid))";
  private static final String OR = "(,? or( if)?|,) ";

  /// One or more nouns. The last word of `the caller declines` is none.
  private static final String SUBJECT = "(%1$s(?<!s)%2$s)*%1$s ".formatted(NOUN, OR);

  /// A general exception type, and clauses that only say that something fails.
  private static final Pattern FILLER =
      Pattern.compile(
          "(IO|Storage|SQL|)Exception if %1$s%2$s(%3$s((%1$s)?%2$s|\\w+ed|read|written|run|invalid))*"
                  .formatted(SUBJECT, FAILS, OR)
              + "|InterruptedException if (the thread is |it is )?interrupted");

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

  /// The signature already says that a method can fail. A tag names a subclass that a caller can
  /// handle, a condition that a caller can avoid, or the state after the failure.
  @Test
  void noThrowsTagOnlyRestatesItsType() {
    assertThat(SourceElement.ALL)
        .flatMap(element ->
            throwsTags(element)
                .filter(FILLER.asMatchPredicate())
                .map(it -> element + ": " + it)
                .toList())
        .isEmpty();
  }

  @Test
  void anExceptionHasOneTag() {
    assertThat(SourceElement.ALL)
        .filteredOn(element -> {
          var types =
              throwsTags(element)
                  .map(
                      tag -> tag.split(" ", 2)[0].replaceFirst("^StorageException$", "IOException"))
                  .toList();
          return Set.copyOf(types).size() < types.size();
        })
        .isEmpty();
  }

  @Test
  void fillerIsToldFromInformation() {
    assertThat(
            List.of(
                "IOException if it fails",
                "StorageException if the system cannot be queried",
                "IOException if the configuration or the audit log cannot be read or written",
                "InterruptedException if the thread is interrupted"))
        .allMatch(FILLER.asMatchPredicate());
    assertThat(
            List.of(
                "StorageException.Busy if it cannot be locked",
                "IOException if it does not exist or cannot be read",
                "IOException if the file cannot be replaced; it is then unchanged"))
        .noneMatch(FILLER.asMatchPredicate());
  }

  /// Each tag in one line, without `@throws`.
  private static Stream<String> throwsTags(SourceElement element) {
    return THROWS
        .matcher(element.javadoc())
        .results()
        .map(it -> it.group(1).replaceAll("\\s+", " "));
  }
}
