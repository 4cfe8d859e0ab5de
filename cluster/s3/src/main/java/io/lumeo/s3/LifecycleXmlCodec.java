package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.LifecycleRule;
import io.lumeo.s3.S3Exception.Code;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts a [LifecycleConfig] from and to XML. Unknown elements are rejected, because ignoring a
/// condition would delete more than the client intends.
final class LifecycleXmlCodec {
  static final String ROOT = "LifecycleConfiguration";

  private static final String NONCURRENT = "NoncurrentVersionExpiration";
  private static final String NEWER = "NewerNoncurrentVersions";
  private static final String ABORT = "AbortIncompleteMultipartUpload";
  private static final String MARKER = "ExpiredObjectDeleteMarker";
  private static final String LARGER = "ObjectSizeGreaterThan";
  private static final String SMALLER = "ObjectSizeLessThan";

  private static final int MAX_ID_LENGTH = 255;
  private static final int MAX_DAYS = 365_000;
  private static final int MAX_NEWER_VERSIONS = 100;

  private LifecycleXmlCodec() {}

  static LifecycleConfig parse(XmlElement document) throws S3Exception {
    var rules = new ArrayList<LifecycleRule>();
    var ids = new HashSet<String>();
    for (var element : document.allowOnly("Rule").children()) {
      var rule = parseRule(element, "rule-" + (rules.size() + 1));
      if (rule.id().length() > MAX_ID_LENGTH || !ids.add(rule.id())) {
        throw Code.INVALID_ARGUMENT.exception(
            "rule IDs must be unique and at most %d characters long".formatted(MAX_ID_LENGTH));
      }
      rules.add(rule);
    }
    if (rules.isEmpty()) {
      throw XmlElement.malformed("Rule is missing");
    }
    return new LifecycleConfig(rules);
  }

  static XmlBuilder format(LifecycleConfig config) {
    var document = XmlBuilder.result(ROOT);
    config.rules().forEach(rule -> document.add(format(rule)));
    return document;
  }

  private static LifecycleRule parseRule(XmlElement rule, String defaultId) throws S3Exception {
    if (rule.has("Transition") || rule.has("NoncurrentVersionTransition")) {
      throw Code.INVALID_STORAGE_CLASS.exception(
          "transitions are not supported: STANDARD is the only storage class");
    }
    rule.allowOnly("ID", "Status", "Prefix", "Filter", "Expiration", NONCURRENT, ABORT);
    var status = rule.child("Status").text();
    if (!status.equals("Enabled") && !status.equals("Disabled")) {
      throw XmlElement.malformed("Status must be Enabled or Disabled");
    }
    var expiration = rule.childOrEmpty("Expiration").allowOnly("Days", "Date", MARKER);
    var noncurrent = rule.childOrEmpty(NONCURRENT).allowOnly("NoncurrentDays", NEWER);
    var abort = rule.childOrEmpty(ABORT).allowOnly("DaysAfterInitiation");
    return validate(
        new LifecycleRule(
            rule.text("ID").filter(id -> !id.isEmpty()).orElse(defaultId),
            status.equals("Enabled"),
            parseFilter(rule),
            parseDays(expiration, "Days"),
            parseDate(expiration),
            expiration.text(MARKER).orElse("").equals("true"),
            parseDays(noncurrent, "NoncurrentDays"),
            noncurrent.positiveInt(NEWER, MAX_NEWER_VERSIONS, Code.INVALID_ARGUMENT),
            parseDays(abort, "DaysAfterInitiation")));
  }

  private static LifecycleRule validate(LifecycleRule rule) throws S3Exception {
    long expirations =
        Stream.of(rule.days() > 0, rule.date() != null, rule.expiredDeleteMarkers())
            .filter(given -> given)
            .count();
    if (expirations > 1) {
      throw XmlElement.malformed("Expiration must have only one of Days, Date and " + MARKER);
    }
    if (rule.newerNoncurrentVersions() > 0 && rule.noncurrentDays() == 0) {
      throw XmlElement.malformed("NoncurrentDays is missing");
    }
    if (expirations == 0 && rule.noncurrentDays() == 0 && rule.abortUploadDays() == 0) {
      throw Code.INVALID_REQUEST.exception("a rule needs at least one action");
    }
    if ((rule.abortUploadDays() > 0 || rule.expiredDeleteMarkers())
        && conditionsBesidesPrefix(rule.filter()) > 0) {
      throw Code.INVALID_REQUEST.exception(
          "%s and %s cannot be filtered by tags or size".formatted(ABORT, MARKER));
    }
    return rule;
  }

  /// Like Ceph, combines the conditions inside and outside of `And`.
  private static LifecycleRule.Filter parseFilter(XmlElement rule) throws S3Exception {
    if (rule.has("Prefix") == rule.has("Filter")) {
      throw XmlElement.malformed("a rule needs either a Filter or a Prefix");
    }
    var filter = rule.childOrEmpty("Filter");
    if (!filter.text().isBlank()) {
      throw XmlElement.malformed("a Filter must contain only elements");
    }
    var conditions = new ArrayList<>(rule.all("Prefix"));
    for (var child : filter.children()) {
      conditions.addAll(child.name().equals("And") ? child.children() : List.of(child));
    }
    var prefix = "";
    var tags = new ArrayList<XmlElement>();
    Long larger = null;
    Long smaller = null;
    for (var condition : conditions) {
      switch (condition.name()) {
        case "Prefix" -> prefix = longerPrefix(prefix, condition.text());
        case "Tag" -> tags.add(condition);
        case LARGER -> larger = parseSize(condition, larger);
        case SMALLER -> smaller = parseSize(condition, smaller);
        default -> throw XmlElement.malformed("unexpected " + condition.name());
      }
    }
    return new LifecycleRule.Filter(
        prefix, ObjectTaggingOperations.parse(tags), larger, smaller, rule.has("Prefix"));
  }

  private static String longerPrefix(String one, String other) throws S3Exception {
    if (!one.startsWith(other) && !other.startsWith(one)) {
      throw XmlElement.malformed("the prefixes of a filter exclude each other");
    }
    return one.length() > other.length() ? one : other;
  }

  private static long parseSize(XmlElement size, @Nullable Long earlier) throws S3Exception {
    if (earlier != null || !size.text().matches("\\d{1,18}")) {
      throw XmlElement.malformed(size.name() + " must be a single number of bytes");
    }
    return Long.parseLong(size.text());
  }

  private static int parseDays(XmlElement action, String name) throws S3Exception {
    return action.positiveInt(name, MAX_DAYS, Code.INVALID_ARGUMENT);
  }

  private static @Nullable Instant parseDate(XmlElement expiration) throws S3Exception {
    if (!expiration.has("Date")) {
      return null;
    }
    return HttpDate.parseIso(expiration.child("Date").text())
        .filter(date -> date.equals(date.truncatedTo(ChronoUnit.DAYS)))
        .orElseThrow(
            () -> Code.INVALID_ARGUMENT.exception("Date must be midnight UTC in ISO 8601 format"));
  }

  private static XmlBuilder format(LifecycleRule rule) {
    var element = new XmlBuilder("Rule").add("ID", rule.id());
    if (rule.filter().legacy()) {
      element.add("Prefix", rule.filter().prefix());
    } else {
      element.add(format(rule.filter()));
    }
    return element
        .add("Status", rule.enabled() ? "Enabled" : "Disabled")
        .addUnlessEmpty(
            new XmlBuilder("Expiration")
                .addPositive("Days", rule.days())
                .add("Date", rule.date())
                .add(MARKER, rule.expiredDeleteMarkers() ? "true" : null))
        .addUnlessEmpty(
            new XmlBuilder(NONCURRENT)
                .addPositive("NoncurrentDays", rule.noncurrentDays())
                .addPositive(NEWER, rule.newerNoncurrentVersions()))
        .addUnlessEmpty(
            new XmlBuilder(ABORT).addPositive("DaysAfterInitiation", rule.abortUploadDays()));
  }

  private static XmlBuilder format(LifecycleRule.Filter filter) {
    long others = conditionsBesidesPrefix(filter);
    boolean hasPrefix = others == 0 || !filter.prefix().isEmpty();
    boolean several = others + (hasPrefix ? 1 : 0) > 1;
    var conditions =
        new XmlBuilder(several ? "And" : "Filter")
            .add("Prefix", hasPrefix ? filter.prefix() : null);
    ObjectTaggingOperations.addTags(conditions, filter.tags())
        .add(LARGER, filter.largerThanBytes())
        .add(SMALLER, filter.smallerThanBytes());
    return several ? new XmlBuilder("Filter").add(conditions) : conditions;
  }

  private static long conditionsBesidesPrefix(LifecycleRule.Filter filter) {
    return filter.tags().size()
        + (filter.largerThanBytes() == null ? 0L : 1L)
        + (filter.smallerThanBytes() == null ? 0L : 1L);
  }
}
