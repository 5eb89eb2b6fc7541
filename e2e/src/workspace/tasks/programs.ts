// Tasks with large programs, which find libraries, fonts and settings by themselves.
import type { Task } from '../task.js';

const useLibraryOfR: Task = {
  title: 'R loads a library from ~/R',
  files: {
    'trimmed/DESCRIPTION': 'Package: trimmed\nVersion: 1.0\n',
    'trimmed/NAMESPACE': 'export(trimmed)\n',
    'trimmed/R/trimmed.R': 'trimmed <- function(x) mean(x, trim = 0.25)\n',
    'project/fit.R': `library(trimmed)
file <- commandArgs(TRUE)[1]
value <- trimmed(scan(file, quiet = TRUE))
saveRDS(value, sub("txt$", "rds", file))
writeLines(paste(file, value))
`,
    'project/data/a.txt': '1 2 4 100\n',
    'project/data/b.txt': '0 10 20 30\n',
  },
  setup: `library=$(Rscript -e 'cat(path.expand(Sys.getenv("R_LIBS_USER")))')
mkdir -p "$library"; R CMD INSTALL --no-test-load -l "$library" ~/trimmed; rm -r ~/trimmed`,
  serial: 'for f in data/*.txt; do Rscript fit.R $f; done',
  das: 'das run --files data/*.txt --command -- Rscript fit.R {}',
  prints: /^data\/a.txt 3\ndata\/b.txt 15\n$/,
};

/** The last step prints the font that ffmpeg has chosen. A missing font is no error for ffmpeg. */
const burnSubtitles = (video: string, stem: string): string =>
  `ffmpeg -nostdin -i ${video} -vf "subtitles=${stem}.srt:force_style=FontName=Person Serif" -c:v ffv1 -bitexact "${stem}.out.mkv" 2>&1 |
  grep -o "> .*ttf"`;

const useOwnFont: Task = {
  title: 'ffmpeg finds subtitles next to a video, and a font in ~/.fonts',
  files: {
    'project/Grüße aus Köln.srt': '1\n00:00:00,000 --> 00:00:01,000\nSchöne Grüße\n',
    'project/zwei.srt': '1\n00:00:00,000 --> 00:00:01,000\nZwei\n',
    'rename-font.py': `import sys
font = sys.stdin.buffer.read()
for encoding in "ascii", "utf-16-be":
    font = font.replace("DejaVu".encode(encoding), "Person".encode(encoding))
sys.stdout.buffer.write(font)
`,
  },
  setup: `mkdir ~/.fonts ~/.cache
python3 ~/rename-font.py < /usr/share/fonts/truetype/dejavu/DejaVuSerif.ttf > ~/.fonts/person.ttf
for f in *.srt; do ffmpeg -v error -f lavfi -i color=s=160x120:d=0.2 -c:v ffv1 "\${f%.srt}.avi"; done`,
  serial: `for f in *.avi; do ${burnSubtitles('"$f"', '${f%.*}')}; done`,
  das: `das run --files *.avi --command '${burnSubtitles('{}', '{.}')}'`,
  prints: /^(?:> .*\/\.fonts\/person.ttf\n){2}$/,
};

const runJar: Task = {
  title: 'a jar reads a file next to it',
  files: {
    'project/tools/Greet.java': `import java.nio.file.*;
public class Greet {
  public static void main(String[] words) throws Exception {
    Path jar = Path.of(Greet.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    System.out.println(Files.readString(jar.resolveSibling("greeting.txt")) + Files.readString(Path.of(words[0])));
  }
}
`,
    'project/tools/greeting.txt': 'Hello, ',
    'project/a.txt': 'Ada',
    'project/b.txt': 'Bob',
  },
  setup: 'cd tools; javac Greet.java; jar -c -f greet.jar -e Greet Greet.class; rm Greet.*',
  serial: 'for f in *.txt; do java -jar tools/greet.jar $f; done',
  das: 'das run --files *.txt --command -- java -jar tools/greet.jar {}',
  prints: /^Hello, Ada\nHello, Bob\n$/,
};

const readScans: Task = {
  title: 'OCR writes a text next to each scan, although one scan is damaged',
  files: {
    'tessdata/configs/digits-only': 'tessedit_char_whitelist 0123456789\n',
    'project/scans/2.png': 'no picture',
  },
  setup: `cp /usr/share/tesseract-ocr/*/tessdata/eng.traineddata ~/tessdata/own.traineddata
for n in 1 3; do
  convert -size 300x80 xc:white -font /usr/share/fonts/truetype/dejavu/DejaVuSans.ttf -pointsize 40 -annotate +20+55 2468$n scans/$n.png
done`,
  profile: 'export TESSDATA_PREFIX=~/tessdata',
  serial: `code=0; for f in scans/*.png; do tesseract $f \${f%.*} -l own digits-only || code=1; done
cat scans/*.txt; exit $code`,
  das: `das run --files scans/*.png --command -- tesseract {} {.} -l own digits-only; code=$?
cat scans/*.txt; exit $code`,
  prints: /^24681\s+24683\s+$/,
  code: 1,
};

const compile: Task = {
  title: 'gcc -g finds a header next to the source, and one through CPATH',
  files: {
    'include/base.h': '#define BASE 40\n',
    'project/src/step.h': '#define STEP 2\n',
    'project/src/answer.c': '#include <base.h>\n#include "step.h"\nint answer(void) { return BASE + STEP; }\n',
    'project/src/main.c': '#include <stdio.h>\nint answer(void);\nint main(void) { printf("%d\\n", answer()); }\n',
  },
  profile: 'export CPATH=~/include',
  serial: 'for f in src/*.c; do gcc -g -c $f -o ${f%.*}.o; done; gcc src/*.o && ./a.out',
  das: 'das run --files src/*.c --command -- gcc -g -c {} -o {.}.o; gcc src/*.o && ./a.out',
  prints: /^42\n$/,
};

export const programTasks = [useLibraryOfR, useOwnFont, runJar, readScans, compile];
