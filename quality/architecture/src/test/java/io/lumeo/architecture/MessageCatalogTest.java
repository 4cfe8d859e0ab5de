package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The Chinese message catalog has a translation for each clause that the server says, and none for
/// a clause that is gone. `-Drewrite=true` adds the new clauses, untranslated, and drops the old.
class MessageCatalogTest {
  private static final Path CATALOG =
      Production.ROOT.resolve("access/console/src/main/web/words/zh-CN.po");

  /// What follows it is kept as it is.
  private static final String BY_HAND = "# Added by hand";

  private static final Pattern ENTRY = Pattern.compile("(?m)^msgid \"(.+)\"\nmsgstr \"(.*)\"$");

  @Test
  void everyClauseOfTheServerIsTranslated() throws IOException {
    var said = Messages.all();
    if (Boolean.getBoolean("rewrite")) {
      rewrite(said);
    }
    var translations = extracted(Files.readString(CATALOG));

    var missing = new TreeMap<>(said);
    missing.keySet().removeIf(clause -> !translations.getOrDefault(clause, "").isEmpty());
    translations.keySet().removeAll(said.keySet());

    assertThat(said).hasSizeGreaterThan(1000);
    assertThat(missing).as("untranslated in %s; -Drewrite=true adds them", CATALOG).isEmpty();
    assertThat(translations).as("no longer said; -Drewrite=true drops them").isEmpty();
  }

  private static SortedMap<String, String> extracted(String catalog) {
    var entries = new TreeMap<String, String>();
    ENTRY
        .matcher(catalog.substring(0, catalog.indexOf(BY_HAND)))
        .results()
        .forEach(entry -> entries.put(entry.group(1).replace("\\\"", "\""), entry.group(2)));
    return entries;
  }

  private static void rewrite(SortedMap<String, String> said) throws IOException {
    var old = Files.readString(CATALOG);
    var translations = extracted(old);
    var catalog = new StringBuilder(old.substring(0, old.indexOf("\n\n") + 2));
    said.forEach((clause, source) -> {
      var translation = translations.getOrDefault(clause, "");
      catalog
          .append(translation.isEmpty() ? "#: " + source + "\n" : "")
          .append("msgid \"%s\"\n".formatted(clause.replace("\"", "\\\"")))
          .append("msgstr \"%s\"\n\n".formatted(translation));
    });
    Files.writeString(CATALOG, catalog + old.substring(old.indexOf(BY_HAND)));
  }
}
