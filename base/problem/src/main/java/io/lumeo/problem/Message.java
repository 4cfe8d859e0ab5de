package io.lumeo.problem;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// An English text with the template and the arguments that it was built from, so that the console
/// can show it in another language. As in gettext, the template is the key of its translations.
/// `MessageTranslationsTest` requires one for every template. Immutable.
///
/// @param template a [String#formatted] format with only `%s` and `%d`; null for a name, a number
///   or other verbatim text, and for a concatenation
/// @param arguments the values of the template, or the parts of a concatenation
@SuppressWarnings("AnnotateFormatMethod")
public record Message(String text, @Nullable String template, List<Message> arguments) {
  public Message {
    arguments = List.copyOf(arguments);
  }

  /// Formats a message.
  ///
  /// @param template a string literal
  /// @param values names and numbers; words must be messages themselves
  public static Message of(String template, Object... values) {
    return new Message(
        template.formatted(values),
        template,
        Arrays.stream(values)
            .map(value -> value instanceof Message part ? part : verbatim(String.valueOf(value)))
            .toList());
  }

  /// Wraps a text that has no translation, such as the output of a program.
  public static Message verbatim(String text) {
    return new Message(text, null, List.of());
  }

  /// Concatenates messages, with a separator between them.
  public static Message join(Message separator, List<Message> messages) {
    var parts = new ArrayList<Message>();
    for (var message : messages) {
      if (!parts.isEmpty()) {
        parts.add(separator);
      }
      parts.add(message);
    }
    return new Message(
        parts.stream().map(Message::text).collect(Collectors.joining()), null, parts);
  }

  /// Returns the English texts.
  public static List<String> texts(List<Message> messages) {
    return messages.stream().map(Message::text).toList();
  }

  /// Returns the English text.
  @Override
  public String toString() {
    return text;
  }
}
