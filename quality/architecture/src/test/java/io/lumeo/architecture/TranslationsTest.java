package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Verifies that translated pages show the same commands and output as the English pages, which are
/// executed, and that their text has Chinese punctuation.
class TranslationsTest {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ ");

  private static final Pattern LINK = Pattern.compile("]\\(([^)#:]+\\.md)");
  private static final Pattern RATIO = Pattern.compile("\\d+\\.\\d\\d");

  /// Code, link targets, markup and numbers, whose punctuation is not that of the language.
  private static final Pattern NOT_PROSE =
      Pattern.compile(
          "`[^`]*`|(?<=])\\([^)\\s]*\\)|(?s:<!--.*?-->)|<[a-z/][^>]*>|https?://[!-~]+|!\\[|&\\w+;"
              + "|\\d[,:](?=\\d)|(?m:^\\|[-: |]+\\|$|^ *\\d+\\. )");

  private static final Pattern HALF_WIDTH = Pattern.compile("[,:;?!()\"]|\\.(\\s|$|\\p{IsHan})");

  @Test
  void aTranslatedPageHasTheCommandsOfTheEnglishOne() throws IOException {
    var pages = pages();
    assertThat(pages).hasSizeGreaterThan(4);
    for (var page : pages.entrySet()) {
      var translated = withoutBlocks(page.getKey());
      var english = withoutBlocks(page.getValue());
      assertThat(blocks(page.getKey())).as("%s", page.getKey()).isEqualTo(blocks(page.getValue()));
      assertThat(HEADING.matcher(translated).results().count())
          .as("headings of %s", page.getKey())
          .isEqualTo(HEADING.matcher(english).results().count());
    }
  }

  @Test
  void chineseTextHasFullWidthPunctuation() throws IOException {
    for (var page : chinesePages()) {
      var prose = NOT_PROSE.matcher(withoutBlocks(page)).replaceAll("_");
      assertThat(prose.lines().filter(HALF_WIDTH.asPredicate())).as("%s", page).isEmpty();
    }
  }

  @Test
  void chinesePagesLinkToTranslationsWhereTheyExist() throws IOException {
    var pages = pages();
    for (var page : chinesePages()) {
      var originals =
          LINK.matcher(Files.readString(page))
              .results()
              .map(link -> page.resolveSibling(link.group(1)).normalize())
              .filter(target -> pages.containsValue(target) && !target.equals(pages.get(page)));
      assertThat(originals).as("%s", page).isEmpty();
    }
  }

  /// `TuningIT` rewrites only the English tables.
  @Test
  void theTuningGuideHasTheMeasuredRatios() throws IOException {
    assertThat(ratios("docs/zh-CN/how-to/tuning.md"))
        .isNotEmpty()
        .isEqualTo(ratios("docs/how-to/tuning.md"));
  }

  private static List<String> ratios(String page) throws IOException {
    return RATIO
        .matcher(Files.readString(ProductionCode.ROOT.resolve(page)))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  private static List<Path> chinesePages() throws IOException {
    var pages = new ArrayList<>(pages().keySet());
    pages.add(ProductionCode.ROOT.resolve("docs/zh-CN/README.md"));
    return pages;
  }

  /// Maps each translation to its original. The manual's index page is maintained separately.
  private static Map<Path, Path> pages() throws IOException {
    var docs = ProductionCode.ROOT.resolve("docs");
    var chinese = docs.resolve("zh-CN");
    var pages = new TreeMap<Path, Path>();
    pages.put(
        ProductionCode.ROOT.resolve("README.zh-CN.md"), ProductionCode.ROOT.resolve("README.md"));
    try (var chapters = Files.walk(chinese)) {
      chapters
          .filter(chapter -> Files.isRegularFile(chapter) && !chapter.endsWith("README.md"))
          .forEach(chapter -> pages.put(chapter, docs.resolve(chinese.relativize(chapter))));
    }
    return pages;
  }

  private static List<String> blocks(Path page) throws IOException {
    var blocks = new ArrayList<String>();
    BLOCK.matcher(Files.readString(page)).results().forEach(found -> blocks.add(found.group()));
    return blocks;
  }

  private static String withoutBlocks(Path page) throws IOException {
    return BLOCK.matcher(Files.readString(page)).replaceAll("");
  }
}
