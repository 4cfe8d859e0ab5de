package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Keeps nonstandard terms out of names and messages. A word that also has a standard meaning, such
/// as "copy" or "watch", is rejected only in the phrases listed here.
class TerminologyTest {
  /// Each line is a regular expression and the term to use instead.
  private static final String TERMS =
      """
      folders? => directory
      sums?(?! ?\\(| by| of| without) => checksum, total
      prove[dns]?|proving => verify
      mend(s|ed|ing)? => repair, fix
      troubles?|mistakes?|symptoms?|findings?|attention => error, problem
      patience => timeout
      room => free space, capacity
      words => description, message, arguments
      strangers? => unauthenticated client, other user
      carr(y|ies|ied|ying) => send, transfer, execute
      cop(y|ies) in (a|the) bucket => backup
      ^makes?( an?| the|$) => create
      (take[ns]?|took|taking) back => roll back
      lets? in|shuts? out => authenticate, disable
      look(s|ed|ing)? after|(a|last|next) look => manage, scan
      (un)?sound|(is|are|not) whole$ => consistent, healthy
      strikes?|struck => evict
      sync(s|ed|ing)? (a |the )?replicas? => resync
      found extents?|latecomers? => orphan extent, stale datanode
      (?<!erasure[- ])cod(ed|ing) => erasure-coded, erasure coding
      (the|an|own) authority => CA
      archives? of classes => JAR
      processor time => CPU time
      doors? => service layer, endpoint
      would bite|needs you|for good => risks, action required, permanently
      whoever|somebody => user, client, process
      catalogues?|behaviours?|colours?|licences? => US spelling
      """;

  /// Defined by Prometheus, Ceph and coreutils.
  private static final List<String> FOREIGN_NAMES = List.of("_sum", "stat_sum", "SHA256SUMS");

  private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])|_");

  private static final List<Rule> RULES = TERMS.lines().map(Rule::parse).toList();

  private record Rule(Pattern pattern, String replacement) {
    static Rule parse(String line) {
      var parts = line.split(" => ", 2);
      return new Rule(Pattern.compile("(?i)\\b(" + parts[0] + ")\\b"), parts[1]);
    }
  }

  @Test
  void namesAndMessagesUseStandardTerms() {
    assertThat(SourceElement.ALL).isNotEmpty();
    assertThat(
            SourceElement.ALL.stream()
                .map(SourceElement::text)
                .distinct()
                .filter(text -> !FOREIGN_NAMES.contains(text))
                .flatMap(TerminologyTest::violations))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "base/problem/src/main/resources/io/lumeo/problem/messages.properties",
        "app/console/src/main/web/messages/en.ts"
      })
  void messageCatalogsUseStandardTerms(String file) throws IOException {
    assertThat(
            Files.readString(ProductionCode.ROOT.resolve(file))
                .lines()
                .flatMap(TerminologyTest::violations))
        .isEmpty();
  }

  @Test
  void termsAreFoundInCompoundNamesButNotInsideOtherWords() {
    assertThat(List.of("stateFolder", "LOCK_PATIENCE", "ReplicaMending", "no room left"))
        .allSatisfy(text -> assertThat(violations(text)).hasSize(1));
    assertThat(violations("checksum headroom recommend erasureCoded")).isEmpty();
  }

  private static Stream<String> violations(String text) {
    var spaced = WORD_BOUNDARY.matcher(text).replaceAll(" ");
    return RULES.stream()
        .filter(rule -> rule.pattern().matcher(spaced).find())
        .map(rule -> "%s [use: %s]".formatted(text, rule.replacement()));
  }
}
