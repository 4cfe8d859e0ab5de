/// The content of capacity reports, and their rendering as HTML or Markdown.
///
/// Start with [ReportData] and [ReportLayout].
package io.lumeo.reports;
