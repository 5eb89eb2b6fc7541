// Five ordinary jobs. `sample` items take about 2 s. `prepare` creates the inputs `in/1` to `in/$COUNT`, which have the ending `.$END`.
const copies = (source) => `for i in $(seq $COUNT); do { cat ${source}; echo $i; } >in/$i.$END; done`;
const source = String.raw`#include <map>\n#include <string>\n#include <iostream>\nint f$i(){std::map<std::string,int> m;m[\"a\"]=$i;std::cout<<m.size();return 0;}\n`;
const fit = `from sklearn.ensemble import RandomForestClassifier
from sklearn.datasets import load_digits
X, y = load_digits(return_X_y=True)
print(RandomForestClassifier(60, random_state=0).fit(X, y).score(X, y))`;

export const ordinaryJobs = {
  ffmpeg: {
    sample: 2,
    end: 'mov',
    prepare: `ffmpeg -y -v error -f lavfi -i testsrc2=s=640x360:d=4 -c:v mjpeg v.mov; ${copies('v.mov')}`,
    command: 'ffmpeg -nostdin -v error -y -i {} -threads 1 out/{}.mp4',
  },
  convert: {
    sample: 24,
    end: 'jpg',
    prepare: `convert -seed 1 -size 1200x900 plasma: i.jpg; ${copies('i.jpg')}`,
    command: 'convert {} -resize 400x out/{}',
  },
  'g++': {
    sample: 4,
    end: 'cc',
    prepare: `for i in $(seq $COUNT); do printf "${source}" >in/$i.$END; done`,
    command: 'g++ -O2 -c {} -o out/{}.o',
  },
  gzip: {
    sample: 2,
    end: 'txt',
    prepare: `head -c 15000000 /dev/urandom | base64 >text; ${copies('text')}`,
    command: 'gzip -nc {} > out/{}.gz',
  },
  'scikit-learn': {
    sample: 2,
    end: 'txt',
    prepare: `echo '${fit}' >fit.py; ${copies('/dev/null')}`,
    command: 'python3 fit.py {}',
  },
};
