package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Builds an element of an XML response.
final class XmlBuilder {
  private static final String NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss'.000Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final String name;
  private final StringBuilder content = new StringBuilder();
  private String attributes = "";

  XmlBuilder(String name) {
    this.name = name;
  }

  /// The root of a result.
  static XmlBuilder result(String name) {
    return new XmlBuilder(name).attribute("xmlns", NAMESPACE);
  }

  /// @param constant needs no escaping
  XmlBuilder attribute(String attribute, String constant) {
    attributes += " " + attribute + "=\"" + constant + '"';
    return this;
  }

  /// Adds a text child unless the value is null. Times are truncated to seconds, as in headers.
  XmlBuilder add(String child, @Nullable Object value) {
    if (value != null) {
      content.append('<').append(child).append('>');
      escape(value instanceof Instant time ? TIME.format(time) : value.toString());
      content.append("</").append(child).append('>');
    }
    return this;
  }

  XmlBuilder add(XmlBuilder child) {
    child.appendTo(content);
    return this;
  }

  /// Adds a number unless it is 0.
  XmlBuilder addPositive(String child, int value) {
    return value == 0 ? this : add(child, value);
  }

  XmlBuilder addUnlessEmpty(XmlBuilder child) {
    return child.content.isEmpty() ? this : add(child);
  }

  byte[] toBytes() {
    return appendTo(new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        .toString()
        .getBytes(UTF_8);
  }

  private StringBuilder appendTo(StringBuilder xml) {
    xml.append('<').append(name).append(attributes).append('>');
    return xml.append(content).append("</").append(name).append('>');
  }

  /// XML 1.0 cannot represent most control characters; clients that expect them in keys use
  /// `encoding-type=url`.
  private void escape(String text) {
    for (int at = 0; at < text.length(); at++) {
      char next = text.charAt(at);
      switch (next) {
        case '&' -> content.append("&amp;");
        case '<' -> content.append("&lt;");
        case '>' -> content.append("&gt;");
        default -> {
          if (next < ' ') {
            content.append("&#").append((int) next).append(';');
          } else {
            content.append(next);
          }
        }
      }
    }
  }
}
