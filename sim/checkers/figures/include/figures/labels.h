/* The labels of the notes about a run by which a short failure page ranks them. Each is one word.
 */
#ifndef FIGURES_LABELS_H
#define FIGURES_LABELS_H

#define LABEL_SERVICE   "service"
#define LABEL_OUTAGE    "outage"
#define LABEL_LOST      "lost"
#define LABEL_HISTORIES "histories"
#define LABEL_HISTORY   "history"
#define LABEL_REQUESTS  "requests"
#define LABEL_REACHED   "reached"
#define LABEL_CHANGED   "changed"
#define LABEL_COVERED   "covered"
#define LABEL_CAVEAT    "caveat"
#define LABEL_UNCHECKED "unchecked"
#define LABEL_WARNING   "warning:"
#define LABEL_ACCEPTED  "accepted:"
#define LABEL_EXPECTED  "expected:"
#define LABEL_WHY       "why"
#define LABEL_FIGURES   "figures"
#define LABEL_CALLS     "calls"
#define LABEL_APPS      "apps"
#define LABEL_QUESTION  "question"
#define LABEL_ANSWER    "answer"

#endif
