package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.util.TreeScanner;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Verifies that the console has a Chinese text for every `Message` of the server, and that plans
/// and their refusals consist of such messages.
class MessageTranslationsTest {
  private static final Path CATALOG =
      ProductionCode.ROOT.resolve("app/console/src/main/web/messages/server-zh.json");
  private static final Pattern PLANNER =
      Pattern.compile("(drivers|storage/model)/.*(Planner|PlanBuilder|ChangeValidator)\\.java");
  private static final Pattern REFUSAL =
      Pattern.compile(
          "(StorageException\\.)?(Refused|ReadOnly|InvalidArgument|AlreadyExists|NotFound|Busy|OutOfSpace|Unsupported)");
  private static final Pattern SPECIFIER = Pattern.compile("%(?:%|(\\d\\$)?[sd])");
  private static final Pattern WORD = Pattern.compile("[a-z]{2}");
  private static final MessageScanner SOURCES = new MessageScanner();

  @Test
  void everyTemplateHasATranslationAndNoTranslationIsLeftOver() throws IOException {
    var translated = catalog().keySet();
    assertThat(SOURCES.templates).hasSizeGreaterThan(400);
    assertThat(SOURCES.templates.stream().filter(template -> !translated.contains(template)))
        .as("templates that are missing in %s", CATALOG)
        .isEmpty();
    assertThat(translated.stream().filter(key -> !SOURCES.templates.contains(String.valueOf(key))))
        .as("unused translations in %s", CATALOG)
        .isEmpty();
  }

  @Test
  void aTranslationIsChineseAndHasTheArgumentsOfItsTemplate() throws IOException {
    catalog()
        .forEach((key, value) -> {
          var template = key.toString();
          var chinese = value.toString();
          var used = Pattern.compile("\\{(\\d+)}").matcher(chinese).results();
          assertThat(used.map(found -> Integer.valueOf(found.group(1))).collect(Collectors.toSet()))
              .as(template)
              .isEqualTo(positions(template));
          if (WORD.matcher(template).find()) {
            assertThat(chinese).as(template).containsPattern("\\p{IsHan}");
          }
        });
  }

  @Test
  void noEnglishBypassesTheTemplates() {
    assertThat(SOURCES.violations).isEmpty();
  }

  private static Map<?, ?> catalog() throws IOException {
    return (Map<?, ?>) Json.at(Json.read(Files.readAllBytes(CATALOG)), "templates");
  }

  /// The arguments that a template uses, counted from 1.
  private static Set<Integer> positions(String template) {
    var positions = new TreeSet<Integer>();
    int next = 1;
    for (var found : SPECIFIER.matcher(template).results().toList()) {
      if (!found.group().equals("%%")) {
        positions.add(found.group(1) == null ? next++ : found.group(1).charAt(0) - '0');
      }
    }
    return positions;
  }

  /// Collects the templates of the main sources, and the texts that escape translation.
  private static final class MessageScanner extends TreeScanner<Void, Path> {
    final Set<String> templates = new TreeSet<>();
    final List<String> violations = new ArrayList<>();
    private final List<String> instructions = new ArrayList<>();
    private boolean hasMessages;

    MessageScanner() {
      SourceElement.ALL.stream()
          .filter(element -> element.path().getParentPath().getParentPath() == null)
          .forEach(this::scanClass);
    }

    /// A class with messages needs translations for its remedies too.
    private void scanClass(SourceElement type) {
      instructions.clear();
      hasMessages = false;
      scan(type.tree(), type.file());
      if (hasMessages) {
        instructions.forEach(text -> templates.add(text.replace("{command}", "%s")));
      }
    }

    @Override
    public Void visitMethodInvocation(MethodInvocationTree call, Path file) {
      var method = call.getMethodSelect().toString();
      var name = method.substring(method.lastIndexOf('.') + 1);
      if (method.equals("Message.of")
          || (Set.of("note", "expect").contains(name) && addsToPlan(file))) {
        addMessage(call, file);
      } else if (name.equals("withInstruction") || method.equals("Remedy.manual")) {
        literals(call.getArguments().getFirst()).forEach(instructions::add);
      }
      return super.visitMethodInvocation(call, file);
    }

    private static boolean addsToPlan(Path file) {
      return file.startsWith("drivers") || file.startsWith("storage/model");
    }

    private void addMessage(MethodInvocationTree call, Path file) {
      hasMessages = true;
      var first = call.getArguments().getFirst();
      var values = call.getArguments().subList(1, call.getArguments().size());
      var own = literals(first).toList();
      boolean forwards = file.endsWith("PlanBuilder.java") && first.toString().equals("template");
      if (own.isEmpty() && (isText(first) || !values.isEmpty()) && !forwards) {
        report(file, "the template is not a literal", first);
      }
      for (var template : own) {
        templates.add(template);
        if (SPECIFIER.matcher(template).replaceAll("").contains("%")
            || template.equals("%s")
            || positions(template).size() != values.size()) {
          report(file, "expected text, and one %s or %d for each argument", first);
        }
      }
      values.stream()
          .filter(MessageScanner::isText)
          .forEach(value -> report(file, "an argument with words must be a Message", value));
    }

    @Override
    public Void visitNewClass(NewClassTree creation, Path file) {
      if (PLANNER.matcher(file.toString()).matches()
          && REFUSAL.matcher(creation.getIdentifier().toString()).matches()
          && isText(creation.getArguments().getFirst())) {
        report(file, "a refusal must be a Message", creation.getArguments().getFirst());
      }
      return super.visitNewClass(creation, file);
    }

    private void report(Path file, String rule, ExpressionTree found) {
      violations.add("%s: %s: %s".formatted(file.getFileName(), rule, found));
    }

    /// The string literals that an expression chooses from.
    private static Stream<String> literals(ExpressionTree expression) {
      return switch (expression) {
        case LiteralTree literal when literal.getValue() instanceof String text -> Stream.of(text);
        case ParenthesizedTree inner -> literals(inner.getExpression());
        case ConditionalExpressionTree choice ->
            Stream.concat(
                literals(choice.getTrueExpression()), literals(choice.getFalseExpression()));
        default -> Stream.empty();
      };
    }

    /// Whether an expression is a string that has words.
    private static boolean isText(ExpressionTree expression) {
      return switch (expression) {
        case ParenthesizedTree inner -> isText(inner.getExpression());
        case ConditionalExpressionTree choice ->
            isText(choice.getTrueExpression()) || isText(choice.getFalseExpression());
        case BinaryTree sum -> isText(sum.getLeftOperand()) || isText(sum.getRightOperand());
        case MethodInvocationTree call -> call.getMethodSelect().toString().endsWith(".formatted");
        default -> literals(expression).anyMatch(WORD.asPredicate());
      };
    }
  }
}
