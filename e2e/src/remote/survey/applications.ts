// Programs for documents, media and science.
import { type Program, namesOwnPath, texts } from './program.js';

const createPaper = (text: string): string =>
  `\\documentclass{article}\\usepackage{house}\\begin{document}\\house{${text}}\\end{document}\n`;
const createReads = (start: number): string => `r\t0\tchr\t${start}\t60\t4M\t*\t0\t0\tACGT\tIIII\n`;

export const applicationPrograms: Program[] = [
  {
    title: 'LaTeX',
    needs: ['latex'],
    settings: '~/texmf',
    files: {
      'texmf/tex/latex/house/house.sty': '\\newcommand\\house[1]{\\typeout{house #1}#1}\n',
      'project/a.tex': createPaper('one'),
      'project/b.tex': createPaper('two'),
    },
    profile: 'export SOURCE_DATE_EPOCH=1 FORCE_SOURCE_DATE=1',
    command: 'pdflatex -interaction=nonstopmode {}.tex | grep ^house',
    varying: /\.log$/,
    prints: /^house one\nhouse two\n$/,
  },
  {
    title: 'Pandoc',
    needs: ['pandoc'],
    settings: '~/.local/share/pandoc',
    files: { ...texts, '.local/share/pandoc/templates/default.html5': '<main>$body$</main>\n' },
    command: 'pandoc -s --quiet {}.txt -o {}.html && cat {}.html',
    prints: /^<main><p>pear apple/,
  },
  {
    title: 'LibreOffice',
    needs: ['libreoffice'],
    settings: '~/.config/libreoffice',
    files: texts,
    setup: 'soffice --headless --convert-to odt a.txt b.txt; rm *.txt',
    command: 'soffice --headless --convert-to txt {}.odt > /dev/null && cat {}.txt',
    prints: /pear\napple\n/,
    expected: 'home',
    // It ignores TMPDIR for its socket, and waits without end if it cannot create it.
    writesOnHost: ['/tmp', '~/.config/libreoffice'],
  },
  {
    title: 'Octave',
    needs: ['octave'],
    settings: '~/.octaverc',
    files: {
      '.octaverc': 'output_precision(3);\n',
      'project/a.m': 'disp(pi)\n',
      'project/b.m': 'disp(det([1 2; 3 4.5]))\n',
    },
    command: 'octave-cli --quiet {}.m',
    prints: /^3.14\n-1.50\n$/,
  },
  {
    title: 'gnuplot',
    needs: ['gnuplot'],
    settings: '~/.gnuplot',
    files: {
      '.gnuplot': 'set terminal svg size 123,99\n',
      'project/a.dat': '1 2\n2 4\n',
      'project/b.dat': '1 3\n2 1\n',
    },
    command: 'gnuplot -e "plot \\"{}.dat\\"" > {}.svg && grep -c 123 {}.svg',
    prints: /^[1-9]/,
  },
  {
    title: 'samtools',
    needs: ['genomics'],
    settings: 'a reference on another disk',
    files: { 'project/a.sam': createReads(1), 'project/b.sam': createReads(5) },
    setup: `printf '>chr\\nACGTACGTACGT\\n' > $DISK/ref.fa; samtools faidx $DISK/ref.fa
for x in a b; do samtools view -C -T $DISK/ref.fa -o $x.cram $x.sam; done; rm *.sam`,
    // Only the header of each input names the reference.
    command: 'samtools sort -o {}.bam {}.cram && samtools index {}.bam && samtools view {}.bam | cut -f 4,10',
    prints: /^1\tACGT\n5\tACGT\n$/,
    failsOnHost: /Failed to open reference file/,
  },
  {
    title: 'FFmpeg',
    needs: ['ffmpeg'],
    settings: '~/.ffmpeg',
    files: { '.ffmpeg/small.ffpreset': 'ar=8000\n' },
    setup: 'for x in a b; do ffmpeg -v error -f lavfi -i sine=d=0.2 $x.wav; done',
    command: 'ffmpeg -nostdin -v error -i {}.wav -c:a flac -apre small -bitexact {}.flac && wc -c < {}.flac',
    prints: /^\d+\n\d+\n$/,
  },
  {
    title: 'ImageMagick',
    needs: ['imagemagick'],
    settings: '~/.config/ImageMagick',
    files: {
      '.config/ImageMagick/thresholds.xml': `<thresholds><threshold map="house"><description>Halves</description>
<levels width="1" height="1" divisor="2">1</levels></threshold></thresholds>\n`,
    },
    setup: 'convert -size 8x8 xc:#e03456 -depth 8 a.ppm; convert -size 8x8 xc:#3456e0 -depth 8 b.ppm',
    command: 'mogrify -ordered-dither house {}.ppm && convert {}.ppm -format "%[pixel:p]\\n" info:',
    prints: /^srgb\(255,0,0\)\nsrgb\(0,0,255\)\n$/,
  },
  {
    title: 'Tesseract',
    needs: ['tesseract', 'imagemagick', 'fonts'],
    settings: '~/.config/ocr',
    files: { '.config/ocr': 'tessedit_char_whitelist 0123456789\n' },
    setup:
      'for x in a b; do convert -font DejaVu-Sans -pointsize 40 label:4711 -bordercolor white -border 20 $x.png; done',
    command: 'tesseract {}.png {} --psm 7 ~/.config/ocr && cat {}.txt',
    prints: /^4711\n/,
    failsOnHost: namesOwnPath,
  },
  {
    title: 'Snakemake',
    needs: ['snakemake'],
    settings: '~/.config/snakemake',
    files: {
      '.config/snakemake/mine/config.yaml': 'cores: 1\n',
      'project/Snakefile': 'rule:\n    input: "in"\n    output: "out"\n    shell: "sort {input} > {output}"\n',
      'project/a/in': '2\n1\n',
      'project/b/in': '4\n3\n',
    },
    command: 'snakemake --profile mine --quiet --directory {} > /dev/null && cat {}/out',
    varying: /^[ab]\/\.snakemake\//,
    prints: /^1\n2\n3\n4\n$/,
  },
];
